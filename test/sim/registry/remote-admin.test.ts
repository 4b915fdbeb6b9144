/** Admin requests in a simulated cluster: each is carried out at most once, by the process that was meant, and in its turn. */

import { createServer } from 'node:http';

import { expect, it } from 'vitest';

import { createRegistry } from '../../../src/registry/index.ts';
import { nonceMs } from '../../../src/model/services/admin-request.ts';
import type { AdminRequest, AdminAnswer } from '../../../src/model/services/admin-request.ts';
import { adminRequestsMax } from '../../../src/registry/remote-admin/nonces.ts';
import type { ServiceRegistry } from '../../../src/registry/service-registry.ts';
import { startCluster } from '../../../src/testing/index.ts';

const enable = { action: 'enable', id: 'pricing' } as const;
const disable = { action: 'disable', id: 'pricing' } as const;
const done = { notes: expect.any(Array) };
const refused = (text: string) => ({ error: expect.stringContaining(text) });

/** `a` and `b` serve `pricing`, and allows remote administration. `x` and `y` give them. */
async function start(seed = 1, profile: 'lan' | 'wan' = 'lan') {
  const cluster = await startCluster(
    { nodes: ['a', 'b', 'x', 'y'], seed, node: { profile } },
    async (node) => {
      const allowRemoteAdmin = node.name < 'x';
      const registry = (await createRegistry(node, { allowRemoteAdmin })) as ServiceRegistry;
      if (allowRemoteAdmin) await registry.register('pricing', { port: 80 });
      return registry;
    },
  );
  await cluster.run(2_000);
  const ask = async (
    { remoteAdmin }: ServiceRegistry,
    to: string,
    request: AdminRequest,
  ): Promise<AdminAnswer> => (await remoteAdmin?.send(to, request)) ?? {};
  const send = (request: AdminRequest, from = 'x', to = 'a') =>
    cluster.call(from, (registry) => ask(registry, to, request));
  const withNonce = async (
    request: AdminRequest,
    from?: string,
    to?: string,
  ): Promise<AdminRequest> => ({
    ...request,
    nonce: (await send(request, from, to)).nonce,
  });
  const give = async (request: AdminRequest, from?: string, to?: string) => {
    const first = await send(request, from, to);
    return first.nonce === undefined ? first : send({ ...request, nonce: first.nonce }, from, to);
  };
  const own = () => cluster.apps.get('a')?.registrations.get('pricing');
  return { cluster, ask, send, withNonce, give, own, mode: () => own()?.instance?.mode };
}

it('refuses a delayed enable after a later disable that has changed nothing', async () => {
  const { cluster, send, withNonce, give, mode } = await start();
  using _ = cluster;
  const delayed = await withNonce(enable);
  expect(await give(disable, 'y')).toEqual(done);
  expect(await send(delayed)).toEqual(refused('A later request has come first'));
  expect(mode()).toBe('serving');
});

it('confirms a repeated request again, and does not carry it out again', async () => {
  const { cluster, send, withNonce, own, mode } = await start();
  using _ = cluster;
  const request = await withNonce(enable);
  expect(await send(request)).toEqual(done);
  await cluster.call('a', () => own()?.maintenance(false));
  expect(await send(request)).toEqual(done);
  expect(mode()).toBe('serving');
});

it('keeps a request from the next process, and ends a maintenance with the process', async () => {
  const { cluster, send, withNonce, give, mode } = await start();
  using _ = cluster;
  await give(enable);
  const delayed = await withNonce(enable);
  cluster.crash('a');
  cluster.restart('a');
  await cluster.run(5_000);
  expect(await send(delayed)).toEqual(refused('has restarted'));
  expect(mode()).toBe('serving');
});

it('drops a request that has waited for a paused process', async () => {
  const { cluster, send, withNonce, mode } = await start();
  using _ = cluster;
  const request = await withNonce(enable);
  cluster.faults.pause('a', nonceMs + 1_000);
  expect(await send(request)).toEqual(refused('has not confirmed'));
  await cluster.run(2 * nonceMs);
  expect(mode()).toBe('serving');
});

it('does not report success if the answer is lost', async () => {
  const { cluster, send, withNonce, mode } = await start();
  using _ = cluster;
  const request = await withNonce(enable);
  cluster.faults.partition(['a'], ['b', 'x', 'y'], { isOneWay: true, protocol: 'udp' });
  expect(await send(request)).toEqual(refused('may have carried it out'));
  expect(mode()).toBe('maintenance');
});

it('takes no request by default, and keeps the last instance and the program’s maintenance', async () => {
  const { cluster, give, own } = await start();
  using _ = cluster;
  expect(await give({ action: 'enable' }, 'x', 'y')).toEqual(refused('allowRemoteAdmin'));
  await cluster.call('a', () => own()?.maintenance(true, 'warming up'));
  await cluster.run(1_000);
  expect(await give(disable)).toEqual(refused('warming up'));
  expect(await give(enable, 'x', 'b')).toEqual(refused('No other instance'));
  expect(await give({ ...enable, force: true }, 'x', 'b')).toEqual(done);
});

it('runs parallel requests for two instances of a process, but none after a later one for the node', async () => {
  const { cluster, send, withNonce, give } = await start();
  using _ = cluster;
  await cluster.call('a', (registry) => registry.register('stock', { port: 81 }));
  const first = await withNonce(enable);
  const second = await withNonce({ action: 'enable', id: 'stock', force: true }, 'y');
  const third = await withNonce(enable);
  expect(await send(second, 'y')).toEqual(done);
  expect(await send(first)).toEqual(done);
  expect(await give({ action: 'disable' })).toEqual(done);
  expect(await send(third)).toEqual(refused('A later request has come first'));
  // The answer to the first may have been lost.
  expect(await send(first)).toEqual(done);
});

it('takes a nonce only with the request for which it was issued', async () => {
  const { cluster, send, withNonce, mode } = await start();
  using _ = cluster;
  const { nonce } = await withNonce(disable);
  expect(await send({ ...enable, nonce })).toEqual(refused('Look at its state'));
  expect(mode()).toBe('serving');
});

it('refuses requests past its limit, until the earlier ones have expired', async () => {
  const { cluster, ask, give } = await start();
  using _ = cluster;
  await cluster.call('a', (registry) =>
    Promise.all(Array.from({ length: adminRequestsMax }, () => ask(registry, 'a', enable))),
  );
  expect(await give(enable)).toEqual(refused('too many admin requests'));
  await cluster.run(nonceMs);
  expect(await give(enable)).toEqual(done);
});

it('refuses while the owner stops, and names a member that is unknown or gone', async () => {
  const { cluster, give } = await start();
  using _ = cluster;
  await cluster.call('a', (registry) =>
    registry.serve('web', createServer().listen(8080), { drainGraceMs: 5_000 }),
  );
  const stop = await cluster.call('a', (registry) => ({ ended: registry.stop() }));
  expect(await give(disable)).toEqual(refused('It is stopping'));
  await cluster.call('x', () => stop.ended);
  expect(await give(disable)).toEqual(refused('a has failed or left'));
  expect(await give(disable, 'x', 'z')).toEqual(refused('No member is named z'));
});

it('works with the profile wan, between continents and with loss', async () => {
  const { cluster, give, mode } = await start(1, 'wan');
  using _ = cluster;
  await cluster.run(10_000);
  cluster.faults.network({ delay: { kind: 'uniform', minMs: 100, maxMs: 200 }, lossRate: 0.05 });
  for (const request of [enable, disable, enable, disable]) {
    expect(await give(request)).toEqual(done);
    expect(mode()).toBe(request === enable ? 'maintenance' : 'serving');
  }
});

it('puts each request that was carried out into the history of every member, once', async () => {
  const { cluster, send, withNonce, give } = await start();
  using _ = cluster;
  await cluster.call('a', (registry) => registry.register('stock', { port: 81 }));
  const repeated = await withNonce({ ...enable, reason: 'errors' });
  for (const request of [repeated, repeated]) {
    await send(request);
    await cluster.run(2_000);
  }
  expect(await give(enable, 'x', 'b')).toEqual(refused('No other instance'));
  await give({ action: 'disable' }, 'y');
  await cluster.run(2_000);
  for (const { history } of cluster.apps.values()) {
    const texts = history
      .timeline({ max: 100 })
      .read()
      .map(({ text }) => text);
    expect(texts.filter((text) => text.includes('request'))).toEqual([
      'The instance on a carried out a request from x to begin maintenance (errors).',
      '2 instances of pricing, stock on a carried out a request from y to end maintenance.',
    ]);
  }
});

it.for([1, 2, 3, 4, 5])('keeps the last confirmed request on a bad network (%i)', async (seed) => {
  const { cluster, ask, withNonce, give, mode } = await start(seed);
  using _ = cluster;
  cluster.faults.network({ lossRate: 0.2, duplicateRate: 0.3, reorderRate: 0.4, reorderMs: 6_000 });
  let confirmed = 0;
  for (let round = 0; round < 10; round += 1) {
    const [first, second] = round % 2 === 0 ? [enable, disable] : [disable, enable];
    const abandoned = await withNonce({ ...first, force: true });
    await cluster.call('x', (registry) => void ask(registry, 'a', abandoned));
    if ((await give({ ...second, force: true }, 'y')).notes === undefined) continue;
    confirmed += 1;
    await cluster.run(15_000);
    expect(mode()).toBe(second === enable ? 'maintenance' : 'serving');
  }
  expect(confirmed).toBeGreaterThan(0);
});
