/** A freeze lasts while the suspects of a mass failure fail, one after another. */

import { expect, it } from 'vitest';

import { createRegistry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';

it.each([1, 2, 3, 4, 5, 6])(
  'when four of six members fall silent, the other two keep all their instances (seed %d)',
  async (seed) => {
    const cluster = await startCluster(
      { nodes: 6, seed, node: { profile: 'local' } },
      async (node) => {
        const registry = await createRegistry(node);
        await registry.register({ service: 'web', port: 80 });
        return registry;
      },
    );
    await cluster.run(1_000);
    const heldCounts = ['n1', 'n2'].map((name) => {
      const counts: number[] = [];
      cluster.apps
        .get(name)!
        .freeze$.subscribe((freeze) => counts.push(freeze.isFrozen ? freeze.members.length : 0));
      return counts;
    });
    for (const name of cluster.names.slice(2)) cluster.faults.pause(name);
    await cluster.run(60_000);
    for (const counts of heldCounts) {
      expect(counts.slice(1, -1)).not.toContain(0);
      expect(counts.slice(-2)).toEqual([4, 0]);
    }
  },
);
