/** A node can leave the cluster, and keep running. */

import { expect, it } from 'vitest';

import { createRegistry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';

it.each([1, 2, 3])(
  'a machine that was suspended during a leave learns of it from the node that runs on (seed %i)',
  async (seed) => {
    const nodes = ['a', 'b', 'c'];
    const options = { nodes, seed, node: { seeds: nodes }, join: false };
    const cluster = await startCluster(options, async (node) => {
      const registry = await createRegistry(node);
      await registry.register({ service: 'web', port: 80 });
      return registry;
    });
    const offered = (): string[] =>
      cluster.apps
        .get('b')!
        .resolve('web')
        .map(({ node }) => node)
        .toSorted();
    await cluster.run(5_000);
    expect(offered()).toEqual(nodes);
    cluster.faults.isolate(['b']);
    cluster.faults.pause('b');
    await cluster.call('c', (_, node) => node.leave());
    await cluster.run(45_000);
    cluster.faults.heal();
    cluster.faults.resume('b');
    await cluster.run(600_000);
    expect(cluster.node('b').members.get('c')?.status).toBe('left');
    expect(offered()).toEqual(['a', 'b']);
  },
);
