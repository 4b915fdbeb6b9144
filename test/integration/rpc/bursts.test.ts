/** A burst of changes costs the clients of the RPC port, and their server, no long or repeated work. */

import { createObserver } from 'folkmoot/observer';
import { createRegistry } from 'folkmoot/registry';
import { connectRpc, NodeBackend, RpcServer, serveRpc } from 'folkmoot/rpc';
import { firstValueFrom } from 'rxjs';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';

import { capabilityKey, capabilityOf } from '../../../src/catalogue/capability.ts';
import { formatAddress } from '../../../src/model/address.ts';
import { encodeObservation } from '../../../src/ports/rpc/observation.ts';
import { encodeServiceRecord } from '../../../src/wire/service-record.ts';
import { freePort } from '../../support/ports.ts';
import { recordOf } from '../../support/service-record.ts';
import { waitFor } from '../../support/wait-for.ts';
import { arrival } from '../../unit/journal/facts.ts';
import { embed } from '../node/embedded.ts';

afterEach(() => void vi.restoreAllMocks());

const ip = '127.0.0.1';
const names = Array.from({ length: 200 }, (_, at) => `m${at}`);

/** An observer whose member reports all `names` and their services in one response, when `burst` is called. */
async function observerBeforeBurst() {
  const node = await embed('a', { runtime: 'inline' });
  const entries = [{ id: 'web', version: 1, time: 1, body: encodeServiceRecord(recordOf('web')) }];
  const empty = { member: 'a', hasRegistry: true, cursor: { facts: 0, owners: 0 } };
  const first = encodeObservation({ ...empty, checkpoint: [], facts: [], owners: [] });
  const second = encodeObservation({
    ...empty,
    checkpoint: undefined,
    facts: names
      .flatMap((name) => arrival(name))
      .map((fact) =>
        'tags' in fact ? { ...fact, tags: new Map([[capabilityKey, capabilityOf(1)]]) } : fact,
      ),
    owners: names.map((owner) => ({ owner, epoch: 1, from: 0, to: 1, entries })),
  });
  let burst = (): void => undefined;
  const answers = [first, new Promise((resolve) => (burst = () => resolve(second)))];
  const ask = async () => answers.shift() ?? new Promise(() => undefined);
  const listen = { ip, port: await freePort(ip) };
  const extensions = new Map([['folkmoot-observe', { ask }]] as const);
  const server = new RpcServer(new NodeBackend(node), { listen, authKey: '', extensions });
  await server.open();
  const observer = await createObserver({ address: formatAddress(listen), logger: false });
  onTestFinished(async () => {
    await observer.close();
    await server.close();
    await node.shutdown();
  });
  // Each joining member and each list of instances takes 10 ms, by the clock.
  let now = performance.now();
  vi.spyOn(performance, 'now').mockImplementation(() => now);
  observer.member$.subscribe(() => (now += 10));
  observer.registry.watch('web').subscribe(() => (now += 10));
  return { observer, burst };
}

it('an observer lets the event loop turn while it applies the members and the services of a burst', async () => {
  const { observer, burst } = await observerBeforeBurst();
  const [members, instances] = [new Set<number>(), new Set<number>()];
  burst();
  await firstValueFrom(observer.member$);
  for (const _ of names) {
    await new Promise(setImmediate);
    members.add(observer.members.size);
    instances.add(observer.registry.resolve('web').length);
  }
  expect(Math.max(...instances)).toBe(names.length);
  expect(members.size).toBeGreaterThan(5);
  expect(instances.size).toBeGreaterThan(3);
});

it('an observer that is closed in a burst applies no more of it', async () => {
  const { observer, burst } = await observerBeforeBurst();
  burst();
  await firstValueFrom(observer.member$);
  const closed = observer.close();
  const { size } = observer.members;
  await closed;
  for (const _ of names) await new Promise(setImmediate);
  expect(observer.members.size).toBe(size);
  expect(size).toBeLessThan(names.length);
});

it('a watch over RPC sends the whole list, but serialises only the instances that have changed', async () => {
  const node = await embed('a', { runtime: 'inline' });
  onTestFinished(() => node.shutdown());
  const registry = await createRegistry(node);
  const meta = { note: 'é "\\ 😀'.repeat(40) };
  await registry.register('web', { id: 'stays', port: 1, meta });
  const changing = await registry.register('web', { id: 'changes', port: 2 });
  const { address } = await serveRpc(node, { listen: `${ip}:0` });
  await using client = await connectRpc({ address: formatAddress(address) });
  const records: { instances: { port: number }[] }[] = [];
  const watch$ = client.follow('folkmoot-watch', { service: 'web' });
  const subscription = watch$.subscribe((record) => records.push(record as never));
  await waitFor(() => records.length > 0);
  const stringify = vi.spyOn(JSON, 'stringify');
  await changing.update({ port: 3 });
  await waitFor(() => records.at(-1)?.instances.some(({ port }) => port === 3));
  const texts = stringify.mock.results.map(({ value }) => String(value));
  subscription.unsubscribe();
  expect(texts.filter((text) => text.includes('😀'))).toEqual([]);
  const { service, revision, instances } = await firstValueFrom(registry.watch('web'));
  expect(records.at(-1)).toEqual(JSON.parse(JSON.stringify({ service, revision, instances })));
});
