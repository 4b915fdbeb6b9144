/** Calls of a registry that begin while an earlier call is still under way. */

import { afterEach, describe, expect, it, vi } from 'vitest';

import { Deferred } from '../../../../src/utils/deferred.ts';
import { FolkmootError } from '../../../../src/model/error.ts';
import type { Registration } from '../../../../src/registry/api.ts';
import { dualRegistry } from '../../../../src/registry/dual-registry.ts';
import type { ServiceRegistry } from '../../../../src/registry/service-registry.ts';
import { FakeServer } from '../../../support/fakes/fake-backend.ts';
import { openOn } from '../../../support/fakes/side-by-side.ts';
import { FakeNode } from '../../../support/fakes/fake-node.ts';

const ttl = { name: 'ttl', id: 'beat', ttlMs: 500, initialStatus: 'passing' } as const;
const named = (id: string) => ({ service: id, id, port: 2, checks: [ttl] });
const kept = { keepChecks: true };
const planOf = (input: ReturnType<typeof named>) => ({
  wanted: [{ input, added: [], source: { kind: 'client' } as const }],
  removed: [],
});

describe('during a deregistration', () => {
  it.each<[string, number, (registry: ServiceRegistry) => Promise<unknown>]>([
    ['its id', 9, (registry) => registry.register('old', { port: 2 })],
    ['the id of its check', 9, (registry) => registry.register(named('new'))],
    ['its place within the limit', 1, (registry) => registry.register('new', { port: 2 })],
    ['its id, on the Consul port', 9, ({ own }) => own.put(named('old'), kept)],
    ['the id of its check, on the Consul port', 9, ({ own }) => own.put(named('new'), kept)],
    ['its id, in a reload', 9, ({ own }) => own.apply(() => planOf(named('old')))],
  ])('a new service can take %s', async (_, servicesPerNodeMax, take) => {
    const registry = await new FakeNode().open({ limits: { servicesPerNodeMax } });
    const old = await registry.register('old', { port: 1, checks: [ttl] });
    await Promise.all([old.deregister(), take(registry as ServiceRegistry)]);
    expect([...registry.registrations.values()].map(({ instance }) => instance?.port)).toEqual([2]);
  });

  it('a check with the same id inherits no status from the old one', async () => {
    const node = new FakeNode();
    const { own } = (await node.open()) as ServiceRegistry;
    await own.put(named('a'), kept);
    await Promise.all([own.remove('a'), own.put(named('b'), kept)]);
    expect(node.requests.at(-1)).toHaveProperty('registrations.0.record.id', 'b');
    expect(node.requests.at(-1)).not.toHaveProperty('registrations.0.starts');
  });

  it('the requests of the Consul port succeed in their order', async () => {
    const { own } = (await new FakeNode().open()) as ServiceRegistry;
    const put = () => own.put(named('a'), kept);
    await put();
    await Promise.all([own.remove('a'), own.removeCheck('beat'), put(), put(), own.remove('a')]);
    expect(own.all).toEqual([]);
  });
});

it('a critical report that has to wait does not renew the passing status', async () => {
  const node = new FakeNode();
  const one = await (await node.open()).register(named('a'));
  await Promise.all([one.update({ checks: [ttl] }), one.report('ttl', 'critical')]);
  expect(node.requests.filter(({ kind }) => kind === 'report')).toMatchObject([
    { status: 'critical' },
  ]);
});

class Input {
  service = '';
  meta = { name: '' };
}

it.each([{ service: '', meta: { name: '' } }, new Input()])(
  'a loop that reuses the object %o updates the right service',
  async (input) => {
    const registry = await new FakeNode().open();
    for (const name of ['a', 'b']) {
      input.service = input.meta.name = name;
      await registry.register(input);
    }
    await registry.registrations.get('a')?.update({ port: 1 });
    expect(registry.pick('a')).toMatchObject({ port: 1, meta: { name: 'a' } });
    expect(registry.pick('b')).toMatchObject({ port: 0, meta: { name: 'b' } });
  },
);

it('metadata that contains itself is refused by name', async () => {
  const meta = {};
  const input = { service: 'a', meta: Object.assign(meta, { self: meta as string }) };
  await expect((await new FakeNode().open()).register(input)).rejects.toThrow('meta.self');
});

it('a report is sent again if a restarted registrar does not know the service yet', async () => {
  const node = new FakeNode();
  const registration = await (await node.open()).register(named('a'));
  node.before = () => {
    node.before = () => undefined;
    node.restart();
    throw new FolkmootError('ERR_STATE', 'unknown', { state: 'deregistered' });
  };
  await registration.report('ttl', 'warning');
  expect(node.kinds).toEqual(['change-together', 'report', 'change-together', 'report']);
});

describe.each(['read', 'shadow'] as const)('while a write to the %s backend hangs', (side) => {
  afterEach(() => void vi.useRealTimers());

  it.each<[string, number, (one: Registration) => Promise<void>]>([
    ['an update', 8, (one) => one.update({ tags: ['v2'] })],
    ['maintenance', 8, (one) => one.maintenance(true)],
    ['an update of the checks', 0, (one) => one.update({ checks: [ttl], port: 3 })],
    ['a new status', 0, (one) => one.report('ttl', 'warning')],
  ])('reports keep a TTL from lapsing behind %s', async (_, answersMin, write) => {
    const stores = { read: new FakeServer(), shadow: new FakeServer() };
    const [read, shadow] = [await openOn(stores.read, 'a'), await openOn(stores.shadow, 'a')];
    await using dual = dualRegistry({ read, shadow });
    vi.useFakeTimers();
    const registration = await dual.register(named('a'));
    const back = new Deferred();
    stores[side].hang = back.promise;
    const calls: Promise<unknown>[] = [write(registration)];
    await vi.advanceTimersByTimeAsync(1);
    const status = registration.instance?.status ?? 'critical';
    const seen: unknown[] = [];
    let answers = 0;
    for (let beat = 0; beat < 9; beat += 1) {
      calls.push(registration.report('ttl', status).then(() => (answers += 1)));
      await vi.advanceTimersByTimeAsync(200);
      seen.push(...[read, shadow].map((one) => one.registrations.get('a')?.instance?.status));
    }
    const answersInTime = answers;
    back.resolve();
    await Promise.all(calls);
    expect(seen).not.toContain('critical');
    expect(answersInTime).toBeGreaterThanOrEqual(answersMin);
  });
});
