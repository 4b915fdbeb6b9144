/** Admin requests in a simulated cluster: each is carried out at most once, by the process that was meant, and in its turn. */

import { expect, it } from 'vitest';

import { createRegistry } from '../../../src/registry/index.ts';
import { nonceMs } from '../../../src/model/services/admin-request.ts';
import type { AdminRequest, AdminAnswer } from '../../../src/model/services/admin-request.ts';
import type { ServiceRegistry } from '../../../src/registry/service-registry.ts';
import { startCluster } from '../../../src/testing/index.ts';

const enable = { action: 'enable', id: 'pricing' } as const;
const disable = { action: 'disable', id: 'pricing' } as const;
const done = { notes: expect.any(Array) };
const refused = (text: string) => ({ error: expect.stringContaining(text) });

/** `a` and `b` serve `pricing`, and allows remote administration. `x` and `y` give them. */
async function start(seed = 1) {
  const cluster = await startCluster({ nodes: ['a', 'b', 'x', 'y'], seed }, async (node) => {
    const allowRemoteAdmin = node.name < 'x';
    const registry = (await createRegistry(node, { allowRemoteAdmin })) as ServiceRegistry;
    if (allowRemoteAdmin) await registry.register('pricing', { port: 80 });
    return registry;
  });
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
  expect(await send(delayed)).toEqual(refused('another request'));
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
