/** examples/partitioned-log is updated as its StatefulSet does it: one server at a time, each when the last is ready. */
// @module-tag long

import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

import { stopOnSignals } from '../../../src/index.ts';
import { createRegistry, readinessOf } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';
import { SimulatedDisk } from '../../support/example-logs/simulated-disk.ts';
import { startLogOn } from '../../support/example-logs/simulated-log.ts';

const path = '../../../packaging/kubernetes/partitioned-log/statefulset.yaml';
const manifest = readFileSync(new URL(path, import.meta.url), 'utf8');
const numberAfter = (text: string) => Number(new RegExp(`${text}(\\d+)`).exec(manifest)?.[1]);

it('a rolling update moves no file, and fails no write', async () => {
  const restartMs = numberAfter("RESTART_MS, value: '");
  const nodes = Array.from({ length: numberAfter('replicas: ') }, (_, index) => `log-${index}`);
  const disks = new Map(nodes.map((name) => [name, new SimulatedDisk(() => {})]));
  const cluster = await startCluster({ nodes, node: { logger: false } }, async (node) => {
    const registry = await createRegistry(node);
    stopOnSignals(registry);
    const partitions = await startLogOn(disks.get(node.name)!, registry, { restartMs });
    return { registry, partitions };
  });
  const isReady = (name: string) => {
    const app = cluster.apps.get(name);
    return app !== undefined && readinessOf(app.registry).statusCode === 200;
  };
  const filesNow = () =>
    Array.from(disks.values(), (disk) => disk.partitions.toSorted((a, b) => a - b).join());
  const isInPlace = () =>
    Object.values(cluster.apps.get('log-0')!.partitions.status()!.counts).every((n) => n === 0);
  await cluster.until(() => nodes.every(isReady));
  await cluster.run(10_000);
  const before = filesNow();
  expect(before).not.toContain('');

  for (const name of nodes.toReversed()) {
    await cluster.stop(name);
    // Longer than `graceMs`.
    await cluster.run(15_000);
    const other = nodes.find((node) => node !== name)!;
    const { status } = await cluster.call(other, () =>
      fetch(`http://localhost/records?key=${name}`, { method: 'POST', body: 'x' }),
    );
    expect([status, filesNow()]).toEqual([201, before]);
    cluster.restart(name);
    await cluster.until(() => isReady(name));
    await cluster.run(1_000 * numberAfter('minReadySeconds: '));
  }
  expect([isInPlace(), filesNow()]).toEqual([true, before]);
});
