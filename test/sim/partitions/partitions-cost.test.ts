/** The work for a move of a partition does not grow with the number of partitions. */

import { expect, it, vi } from 'vitest';

import { createRegistry } from '../../../src/registry/index.ts';
import { LocalPartitions } from '../../../src/registry/partitions/local/local-partitions.ts';
import { startCluster } from '../../../src/testing/index.ts';

/** A third server acquires about 13 partitions a second. Returns how many partitions all servers review in 2 s. */
async function reviewedAmong(count: number): Promise<number> {
  let [started, moves] = [0, 0];
  const copy = async (): Promise<void> => {
    await new Promise((resolve) => setTimeout(resolve, 200 + ((started++ * 73) % 200)));
    moves += 1;
  };
  const cluster = await startCluster({ nodes: ['a', 'b'], seed: 1 }, async (node) => {
    const registry = await createRegistry(node);
    const partitions = registry.partitions('log', { count, copies: 3 });
    await partitions.own({
      acquire: node.name === 'c' ? copy : () => {},
      sync: false,
      release() {},
    });
    await registry.register({ service: 'log', port: 80 });
    return partitions;
  });
  await cluster.run(3_000);
  cluster.add('c');
  await cluster.until(() => moves >= 8);
  using review = vi.spyOn(LocalPartitions.prototype, 'review');
  await cluster.run(2_000);
  const [reviews, moved] = [review.mock.calls.length, moves];
  await cluster.run(500);
  const known = cluster.apps
    .get('a')
    ?.status()
    ?.servers.find(({ node }) => node === 'c');
  expect(moved).toBeGreaterThan(30);
  expect(known?.holds).toBeGreaterThanOrEqual(moved);
  for (const name of cluster.names) cluster.crash(name);
  return reviews * count;
}

it('a move costs about as many reviews among 4,096 partitions as among 1,024, and reaches the other servers', async () => {
  const few = await reviewedAmong(1_024);
  expect(await reviewedAmong(4_096)).toBeLessThan(2 * few);
});
