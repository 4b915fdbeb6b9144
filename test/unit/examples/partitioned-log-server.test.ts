/** What a server of examples/partitioned-log asks of Folkmoot. */
// @module-tag io

import { expect, it } from 'vitest';

const url = new URL('../../../examples/partitioned-log/server.mjs', import.meta.url);
const { startLog } = (await import(url.href)) as {
  startLog(this: void, registry: object, port: number, store: object): Promise<unknown>;
};

it('when another server has gone, it syncs the partitions that it holds, and lets a final sync go on', async () => {
  const requested: number[] = [];
  let follower = { leave() {} };
  const partitions = {
    count: 4,
    own() {},
    holds: (partition: number) => partition % 2 === 1,
    requestSync: (partition: number) => requested.push(partition),
  };
  const registry = {
    partitions: () => partitions,
    follow: (_: string, given: typeof follower) => (follower = given),
    serve: (_: string, server: { close(): void }) => (server.close(), {}),
  };
  await startLog(registry, 0, { watch() {}, list: () => ({ stored: [] }) });
  follower.leave();
  expect(requested).toEqual([1, 3]);
});
