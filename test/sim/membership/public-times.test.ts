/** Times that a node gives are whole milliseconds, and times that it takes can be instants of Temporal. */

import { merge } from 'rxjs';
import { expect, it } from 'vitest';

import { createRegistry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';

const Temporal = Reflect.get(globalThis, 'Temporal');

/** The numbers in `value` that can only be Unix times, by the names of their fields. */
function* timesIn(value: unknown, name = ''): Generator<[string, number]> {
  if (typeof value === 'number' && value > 1e12) yield [name, value];
  if (typeof value !== 'object' || value === null) return;
  const entries = value instanceof Map ? [...value] : Object.entries(value);
  for (const [key, field] of entries) yield* timesIn(field, key);
}

it('no time that a node gives has a fraction', async () => {
  const given: unknown[] = [];
  using cluster = await startCluster({ nodes: 4, seed: 3 }, async (node) => {
    merge(node.status$, node.member$, node.suspicion$, node.event$, node.query$).subscribe(
      (value) => given.push(value),
    );
    const registry = await createRegistry(node);
    await registry.register({ service: 'web', checks: [{ run: () => true, intervalMs: 500 }] });
    return registry;
  });
  await cluster.run(1_000.25);
  await cluster.call('n2', (_, node) => Promise.all([node.emit('sold'), node.setTags({ a: 'b' })]));
  await cluster.call('n2', (_, node) => node.query('load', '', { timeoutMs: 999 }).summary);
  await cluster.stop('n3');
  cluster.faults.isolate(['n4']);
  await cluster.run(60_000);
  for (const name of ['n1', 'n4']) {
    await cluster.call(name, async (registry, node) => {
      given.push(node.members, node.history(), node.why('n2'), node.why('n4'), node.stats());
      given.push(registry.stats(), await registry.outputs({ node: name, id: 'web' }));
    });
  }
  const times = [...timesIn(given)];
  const names = ['at', 'since', 'goneSince', 'deadlineAt', 'ranAt', 'startedAt', 'suspectedAt'];
  expect(times.map(([name]) => name)).toEqual(expect.arrayContaining(names));
  expect(Object.fromEntries(times.filter(([, time]) => !Number.isInteger(time)))).toEqual({});
});

it('`at`, `history` and `explain` take an instant as they take its milliseconds', async () => {
  using cluster = await startCluster({ nodes: 2 }, () => undefined);
  await cluster.run(1_000);
  await cluster.call('n1', async (_, node) => {
    await node.setTags({ role: 'db' });
    const { at } = node.history({ kinds: ['member-updated'] }).at(-1)!.fact;
    const instant = Temporal.Instant.fromEpochMilliseconds(at);
    const roleAt = (time: typeof instant) => node.at(time).get('n1')?.tags.get('role');
    const updatesSince = (since: typeof instant) =>
      node.history({ since, kinds: ['member-updated'] }).length;
    expect([roleAt(instant.subtract({ microseconds: 1 })), roleAt(instant)]).toEqual([
      undefined,
      'db',
    ]);
    expect([updatesSince(instant), updatesSince(instant.add({ microseconds: 1 }))]).toEqual([1, 0]);
    const why = node.why('n2');
    expect(why.explain(instant.add({ hours: 1 }))).toBe(why.explain(at + 3_600_000));
    expect(why.explain(new Date(at))).toBe(why.explain(at));
    expect(() => node.at(Temporal.Now.plainDateISO())).toThrow('Give a Date, a Temporal.Instant');
  });
});
