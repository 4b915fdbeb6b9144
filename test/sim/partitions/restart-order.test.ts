/** A restarted server serves the copies on its disk before it fetches others. */

import { expect, it } from 'vitest';

import { createRegistry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';

const count = 16;

it.each([
  ['the stored copies do not wait behind slow new ones', false],
  ['the new ones do not wait for a stored copy that hangs', true],
])('%s', async (_, hangsAtLast) => {
  let hanging: number | undefined;
  const disks = new Map<string, { files: Set<number>; note?: string }>();
  let copyMs = 0;
  const cluster = await startCluster({ nodes: ['a', 'b', 'c', 'd'], seed: 1 }, async (node) => {
    const disk = disks.getOrInsertComputed(node.name, () => ({ files: new Set() }));
    const registry = await createRegistry(node);
    const partitions = registry.partitions('log', { count, copies: 3 });
    await partitions.own({
      stored: [...disk.files],
      note: disk.note,
      saveNote: (text) => void (disk.note = text),
      async acquire(partition) {
        if (node.name === 'a' && partition === hanging) await new Promise(() => {});
        if (!disk.files.has(partition)) await new Promise((done) => setTimeout(done, copyMs));
        disk.files.add(partition);
      },
      sync() {},
      release: (partition) => void disk.files.delete(partition),
    });
    await registry.register('log', { port: 80 });
    return partitions;
  });
  await cluster.run(10_000);
  const stored = [...disks.get('a')!.files];
  expect(count - stored.length).toBeGreaterThanOrEqual(4);

  copyMs = 20_000;
  hanging = hangsAtLast ? Math.max(...stored) : undefined;
  // Without `d`, `a` is an owner of all partitions when it returns.
  for (const name of ['a', 'd']) cluster.crash(name);
  await cluster.run(15_000);
  cluster.restart('a');
  await cluster.run(5_000);
  const missing = stored.filter((partition) => !cluster.apps.get('a')!.holds(partition));
  expect(missing).toEqual(hangsAtLast ? [hanging] : []);
  await cluster.until(() => disks.get('a')!.files.size === count);
});
