/** The configured services change together, with a real registry. */

import { expect, it, onTestFinished, vi } from 'vitest';

import { AgentServices } from '../../../src/agent/daemon/agent-services.ts';
import type { ServicesSetting } from '../../../src/agent/daemon/agent-services.ts';
import { createNode } from '../../../src/index.ts';
import { silentLogger } from '../../../src/node/logger.ts';
import type { ServiceInput } from '../../../src/registry/api.ts';

/** An agent without a data folder. */
async function open(services: readonly ServiceInput[]) {
  const node = await createNode({ bind: '127.0.0.1:0', logger: false, runtime: 'inline' });
  onTestFinished(() => node.shutdown());
  const plan = { zone: '', services, nodeChecks: [] };
  const setting = { node, plan, file: undefined, log: silentLogger } as unknown as ServicesSetting;
  const agent = await AgentServices.open(setting);
  const reload = (next: readonly ServiceInput[]) =>
    agent.reload({ services: next, nodeChecks: [] });
  return { registry: agent.registry, reload };
}

it('a reload of many services reads the state of all only a few times', async () => {
  const names = Array.from({ length: 200 }, (_, at) => `service-${at}`);
  const checksOf = (service: string) => ['ready', service].map((name) => ({ name, ttlMs: 60_000 }));
  const tagged = (tag: string) =>
    names.map((service) => ({ service, port: 80, tags: [tag], checks: checksOf(service) }));
  const { registry, reload } = await open(tagged('old'));
  const saved = vi.spyOn(registry.own, 'saved');
  expect(await reload(tagged('new'))).toEqual({ added: [], removed: [], changed: names });
  expect(saved.mock.calls.length).toBeLessThan(5);
  expect([...registry.services.values()].map(({ tags }) => tags)).toEqual(names.map(() => ['new']));
});

it.each([
  ['a', 'b'],
  ['b', 'a'],
])('a reload moves the id of a check from the service %s to %s', async (from, to) => {
  const withCheckAt = (owner: string) =>
    ['a', 'b'].map((service) => ({
      service,
      checks: service === owner ? [{ id: 'disk', ttlMs: 60_000 }] : [],
    }));
  const { registry, reload } = await open(withCheckAt(from));
  expect(await reload(withCheckAt(to))).toMatchObject({ changed: ['a', 'b'] });
  expect(registry.own.check('disk')?.registration.id).toBe(to);
});

it.each([
  ['to a later service', { a: 'x', b: '' }, { a: '', b: 'x' }, { b: 'x' }],
  ['to an earlier one', { a: '', b: 'x' }, { a: 'x', b: '' }, { a: 'x' }],
  ['to a new one', { a: 'x' }, { a: '', b: 'x' }, { b: 'x' }],
  ['along a chain', { a: 'x', b: 'y', c: '' }, { a: '', b: 'x', c: 'y' }, { b: 'x', c: 'y' }],
  ['in a circle', { a: 'x', b: 'y' }, { a: 'y', b: 'x' }, { a: 'y', b: 'x' }],
  ['out of a circle', { a: 'x', b: 'y z' }, { c: 'z', a: 'y', b: 'x' }, { a: 'y', b: 'x', c: 'z' }],
])('a check whose name is its id moves %s', async (_, before, after, ids) => {
  const declared = (checks: Record<string, string>) =>
    Object.entries(checks).map(([service, names]) => ({
      service,
      checks: (names.match(/\w/g) ?? []).map((name) => ({ name, ttlMs: 60_000 })),
    }));
  const { registry, reload } = await open(declared(before));
  const { added } = await reload(declared(after));
  expect(added).toEqual(Object.keys(after).filter((service) => !(service in before)));
  for (const [service, id] of Object.entries(ids)) {
    expect(registry.own.check(id)?.registration.id).toBe(service);
  }
});
