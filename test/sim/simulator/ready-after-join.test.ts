/** A server that joins by itself becomes ready as a real one with seeds does. */

import { describe, expect, it } from 'vitest';

import { createRegistry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';

describe.each([
  { how: 'that joins by itself', options: {} },
  { how: 'with seeds', options: { join: false, node: { seeds: ['a', 'b'] } } },
])('a ready server $how', ({ options }) => {
  const start = (nodes: readonly string[]) =>
    startCluster({ nodes, ...options }, async (node) => {
      const registry = await createRegistry(node);
      if (node.name === 'b') await registry.register({ service: 'orders', port: 80 });
      await node.ready();
      const members = node.members.size;
      await registry.ready();
      return { members, instances: registry.resolve('orders').length };
    });

  it.each([
    { what: 'knows the members and their services', cut: [], members: 3, instances: 1 },
    { what: 'knows them if its first seed is cut off', cut: ['a'], members: 3, instances: 1 },
    { what: 'is alone if all seeds are cut off', cut: ['a', 'b'], members: 1, instances: 0 },
  ])('$what', async ({ cut, members, instances }) => {
    const cluster = await start(['a', 'b', 'gateway']);
    await cluster.stop('gateway');
    cluster.faults.partition(['gateway'], cut);
    cluster.restart('gateway');
    await cluster.until(() => cluster.apps.has('gateway'));
    expect(cluster.apps.get('gateway')).toEqual({ members, instances });
  });

  it('knows them if its first seed starts at the same moment', async () => {
    const cluster = await start(['a', 'gateway', 'b']);
    await cluster.stop('a');
    await cluster.stop('gateway');
    cluster.restart('a');
    cluster.restart('gateway');
    await cluster.until(() => cluster.apps.has('gateway'));
    expect(cluster.apps.get('gateway')).toEqual({ members: 3, instances: 1 });
  });

  it('waits only once for a seed that has failed', async () => {
    const cluster = await start(['a', 'b', 'gateway']);
    cluster.faults.isolate(['a']);
    await cluster.run(60_000);
    await cluster.stop('gateway');
    cluster.restart('gateway');
    await cluster.run(900);
    expect(cluster.apps.get('gateway')).toEqual({ members: 2, instances: 1 });
  });

  it('is alone if there is no other server', async () => {
    expect((await start(['a'])).apps.get('a')).toEqual({ members: 1, instances: 0 });
  });
});

it('the only seed is ready while it is still alone', async () => {
  const cluster = await startCluster({ nodes: 3, node: { seeds: ['n1'] } }, async (node) => {
    await node.ready();
    return node.members.size === 1;
  });
  expect(Object.fromEntries(cluster.apps)).toEqual({ n1: true, n2: false, n3: false });
});
