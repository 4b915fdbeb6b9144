import { createRegistry } from '../../../src/registry/index.ts';
import type { Registry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';

/** Runs a program on a single simulated server. */
export async function play(program: (registry: Registry) => Promise<void>): Promise<void> {
  const options = { nodes: ['one'], seed: 1, node: { logger: false } } as const;
  const cluster = await startCluster(options, (node) => createRegistry(node));
  await cluster.call('one', program);
}
