/** What the routes of the example logs refuse, so that no client gets other records than it has written. */

import { afterEach, describe, expect, it, vi } from 'vitest';

import type { FolkmootNode } from '../../../src/index.ts';
import { createRegistry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';
import { SimulatedDisk } from '../../support/example-logs/simulated-disk.ts';
import { startReplicatedLog } from '../../support/example-logs/replicated-log.ts';
import { startLogOn } from '../../support/example-logs/simulated-log.ts';

async function startPartitionedLog(node: FolkmootNode): Promise<unknown> {
  return startLogOn(new SimulatedDisk(() => {}), await createRegistry(node));
}

async function startServers(start: (node: FolkmootNode) => Promise<unknown>) {
  vi.spyOn(console, 'log').mockReturnValue();
  vi.spyOn(console, 'error').mockReturnValue();
  const cluster = await startCluster({ nodes: ['client', 'a', 'b', 'c'], seed: 1 }, (node) =>
    node.name === 'client' ? undefined : start(node),
  );
  await cluster.run(5_000);
  const post = (url: string, body: string | Buffer) =>
    cluster.call('client', async () => (await fetch(url, { method: 'POST', body })).status);
  const get = (url: string) =>
    cluster.call('client', async () => {
      const response = await fetch(url);
      const records = response.ok ? ((await response.json()) as { body: string }[]) : [];
      const { status, headers } = response;
      return { status, bodies: records.map(({ body }) => body), cursor: headers.get('cursor') };
    });
  return { cluster, post, get };
}

afterEach(() => void vi.restoreAllMocks());

describe.each([
  ['partitioned', startPartitionedLog],
  ['replicated', startReplicatedLog],
])('the %s log', (_, start) => {
  it('refuses a record that is not UTF-8, and returns any other as it was written', async () => {
    const { post, get } = await startServers(start);
    const url = 'http://a/records?key=k';
    const text = '\uFEFFcafé\t\uFFFD\0\r\n';
    expect(await post(url, Buffer.from('café', 'latin1'))).toBe(415);
    expect(await post(url, Buffer.from(text))).toBe(201);
    expect((await get(url)).bodies).toEqual([text]);
  });
});

it('the partitioned log refuses a key that is not UTF-8', async () => {
  const { post } = await startServers(startPartitionedLog);
  expect(await post('http://a/records?key=caf%E9', 'x')).toBe(400);
  expect(await post('http://a/records?key=caf%C3%A9', 'x')).toBe(201);
});

describe('a cursor of the replicated log', () => {
  it('leads to the records that have come since', async () => {
    const { post, get } = await startServers(startReplicatedLog);
    await post('http://a/records', 'one');
    const first = await get('http://a/records?from=0');
    for (const body of ['two', 'three']) await post('http://a/records', body);
    const second = await get(`http://a/records?from=${first.cursor}`);
    const third = await get(`http://a/records?from=${second.cursor}`);
    expect([first.bodies, second.bodies]).toEqual([['one'], ['two', 'three']]);
    expect(third).toEqual({ status: 200, bodies: [], cursor: second.cursor });
    expect((await get('http://a/records?from=-1')).bodies).toEqual(['three']);
  });

  it('is refused by any other process, and so is a bare offset', async () => {
    const { cluster, post, get } = await startServers(startReplicatedLog);
    await post('http://a/records', 'one');
    const { cursor } = await get('http://a/records');
    const statusOf = async (server: string, from: unknown) =>
      (await get(`http://${server}/records?from=${String(from)}`)).status;
    expect(await statusOf('a', 1)).toBe(410);
    expect(await statusOf('a', `${cursor}x`)).toBe(410);
    expect(await statusOf('b', cursor)).toBe(410);
    await cluster.stop('a');
    cluster.restart('a');
    await cluster.run(5_000);
    expect(await statusOf('a', cursor)).toBe(410);
    expect((await get('http://a/records')).bodies).toEqual(['one']);
  });
});
