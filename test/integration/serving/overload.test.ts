/** A server that gets more requests than it can answer stays in service, unless it is really unwell. */
// @module-tag long

import { once } from 'node:events';
import { createServer } from 'node:net';
import { join } from 'node:path';

import { Client, credentials } from '@grpc/grpc-js';
import { afterAll, describe, expect, it } from 'vitest';

import { freePort } from '../../support/machine/ports.ts';
import { folderUntil } from '../../support/machine/temporary-folder.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { cluster } from './busy-cluster.ts';

const folder = folderUntil(afterAll);

/** With this timing, a queue of 2 s is enough to fail both built-in checks. */
const hasty = {
  check: { intervalMs: 200, timeoutMs: 700, fall: 2 },
  eventLoopCheck: { intervalMs: 100, eventLoop: { warningMs: 1_000, criticalMs: 1_000 } },
};

const times = (count: number, send: () => Promise<unknown>) =>
  Promise.all(Array.from({ length: count }, send));

describe.concurrent('a busy server', () => {
  it.each([
    ['a request', {}],
    ['a function', { healthPath: false }],
  ])('that is checked by %s stays passing, until it says that it is not well', async (_, more) => {
    await using all = await cluster();
    all.start('web', { serving: { ...hasty, ...more } });
    const { statuses, origins } = await all.follow(1);
    // The second rush finds open connections, so that one turn of the event loop reads all of its requests.
    for (const _rush of [1, 2]) await times(45, () => all.send(`${origins[0]}/`));
    expect(statuses).toEqual(new Set(['passing']));
    await all.send(`${origins[0]}/sick`);
    await waitFor(
      () => times(4, () => all.send(`${origins[0]}/`)).then(() => statuses.has('critical')),
      {
        everyMs: 1,
      },
    );
  });

  it('that reads many gRPC calls at once stays passing', async () => {
    await using all = await cluster();
    all.start('web', { serving: hasty, isGrpc: true });
    const { statuses, origins } = await all.follow(1);
    const { host } = new URL(origins[0] as string);
    const client = new Client(host, credentials.createInsecure(), { 'grpc.enable_http_proxy': 0 });
    const bytes = (value: Buffer): Buffer => value;
    const call = () =>
      new Promise((resolve) => {
        client.makeUnaryRequest('/shop.Prices/Get', bytes, bytes, Buffer.of(1), resolve);
      });
    const errors = await times(60, call);
    client.close();
    expect([new Set(errors), statuses]).toEqual([new Set([null]), new Set(['passing'])]);
  });

  it(
    'that shares the node of another process stays passing, until it hangs',
    { tags: 'long' },
    async () => {
      await using all = await cluster();
      const bind = `127.0.0.1:${await freePort('127.0.0.1')}`;
      const shared = { bind, sharedSocket: join(folder, 'node.sock') };
      const primary = all.start('box', { isSecondary: false }, shared);
      await waitFor(() => primary.lines.includes('is the primary'));
      all.start('box', { serving: hasty }, shared);
      const { statuses, origins } = await all.follow(1);
      for (const _rush of [1, 2]) await times(45, () => all.send(`${origins[0]}/`));
      expect(statuses).toEqual(new Set(['passing']));
      all.send(`${origins[0]}/hang`).catch(() => undefined);
      await waitFor(() => statuses.has('critical'));
    },
  );
});

it('a server without a health route recovers although a call of health never ends', async () => {
  await using all = await cluster();
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  let isStuck = false;
  const health = () => !isStuck || new Promise<boolean>(() => undefined);
  await all.registry.serve('web', server, { health, check: { intervalMs: 200 } });
  await all.registry.waitFor('web');
  isStuck = true;
  await waitFor(() => all.registry.resolve('web').length === 0);
  isStuck = false;
  await waitFor(() => all.registry.resolve('web').length === 1);
});
