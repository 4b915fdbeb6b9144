/** An instance that has timed out and left returns only if the last healthy one was lost by a timeout too. */

import { expect, it } from 'vitest';

import { createRegistry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';

type State = 'primary' | 'replica' | 'hung';

/** Each machine registers once per role, with a check that asks for its role. */
async function start(states: Record<string, State>) {
  const cluster = await startCluster({ nodes: ['reader', 'a', 'b'] }, async (node) => {
    const registry = await createRegistry(node);
    const { name } = node;
    // The checks of both machines run in step.
    await new Promise((resolve) => setTimeout(resolve, 10_000 - (Date.now() % 10_000)));
    for (const role of name === 'reader' ? [] : ['primary', 'replica']) {
      const run = () =>
        states[name] === 'hung' ? new Promise<boolean>(() => undefined) : states[name] === role;
      const checks = [{ run, intervalMs: 2_000, jitter: 0, rise: 1, fall: 1 }];
      await registry.register('db', { id: role, tags: [role], port: 5432, checks });
    }
    return registry;
  });
  await cluster.run(5_000);
  const lists: string[] = [];
  cluster.apps
    .get('reader')!
    .watch('db', { tag: 'primary' })
    .subscribe(({ instances }) => {
      const list = instances.map(({ node }) => node).join();
      if (list !== lists.at(-1)) lists.push(list);
    });
  return { cluster, lists };
}

it('a hung primary stays out while its replica is promoted', async () => {
  const states: Record<string, State> = { a: 'primary', b: 'replica' };
  const { cluster, lists } = await start(states);
  states['a'] = 'hung';
  await cluster.run(20_000);
  // The replica gives up its role before it takes the other.
  delete states['b'];
  await cluster.run(4_000);
  states['b'] = 'primary';
  await cluster.run(4_000);
  expect(lists).toEqual(['a', '', 'b']);
});

it('a hung primary stays out if its replica crashes', async () => {
  const states: Record<string, State> = { a: 'primary', b: 'replica' };
  const { cluster, lists } = await start(states);
  states['a'] = 'hung';
  await cluster.run(10_000);
  cluster.crash('b');
  await cluster.run(40_000);
  expect(lists).toEqual(['a', '']);
});

it('instances that time out at the very same moment return, although none was kept', async () => {
  const states: Record<string, State> = { a: 'primary', b: 'primary' };
  const { cluster, lists } = await start(states);
  Object.assign(states, { a: 'hung', b: 'hung' });
  await cluster.run(20_000);
  expect(lists.length).toBeGreaterThan(1);
  expect(lists.at(-1)).toBe('a,b');
});
