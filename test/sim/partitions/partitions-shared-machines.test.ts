/** The status, the commands and the log report the partitions whose copies all lie on one machine. */

import { expect, it } from 'vitest';

import { partitionsText } from '../../../src/agent/commands/partitions-view.ts';
import { partitionFindings } from '../../../src/diagnostics/doctor/partition-findings.ts';
import { createRegistry, partitionStatusOf } from '../../../src/registry/index.ts';
import type { PartitionStatus, ServiceOptions } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';

/** The digit in a node's name is its machine. */
const nodes = ['a1', 'b1', 'c2', 'd2'];
const addressOf = (name: string): string => `10.9.0.${name[1]}`;

async function reportsOf(optionsOf: (name: string) => ServiceOptions, copies = 2) {
  const warnings: string[] = [];
  const warn = (_: object, text: string) => void warnings.push(text);
  const node = { logger: { debug() {}, info() {}, warn, error: warn } };
  const cluster = await startCluster({ nodes, seed: 1, node }, async (started) => {
    const registry = await createRegistry(started);
    const calls = { acquire() {}, sync: false, release() {} } as const;
    await registry.partitions('log', { count: 16, copies }).own(calls);
    await registry.register('log', {
      port: 80 + nodes.indexOf(started.name),
      ...optionsOf(started.name),
    });
    return registry;
  });
  await cluster.run(10_000);
  const registry = cluster.apps.get('a1')!;
  const status = partitionStatusOf(registry, 'log') as PartitionStatus;
  const findings = partitionFindings({
    services: registry.services,
    partitionStatus: () => status,
  });
  return { cluster, status, warnings, findings, text: partitionsText([status]) };
}

it('servers that share machines get the partitions named, and the remedy', async () => {
  const { cluster, status, warnings, findings, text } = await reportsOf((name) => ({
    address: addressOf(name),
  }));
  const exposed = status.partitions
    .filter(({ holders }) => new Set(holders.map(addressOf)).size === 1)
    .map(({ partition }) => partition);
  const problem = 'partitions have all their copies on one machine';
  const remedy = 'give the instances of each machine a zone of their own';
  expect(exposed).not.toEqual([]);
  expect(status.onOneMachine).toEqual(exposed);
  expect(text).toContain(`${exposed.length} ${problem} (${exposed.join()}): ${remedy}`);
  expect(findings).toMatchObject([
    { verdict: 'ok' },
    { verdict: 'warn', text: `log: ${exposed.length} ${problem}`, remedy },
  ]);
  // Each server warns once, however often the owners change.
  await cluster.stop('d2');
  await cluster.run(5_000);
  expect(warnings.filter((one) => one.startsWith(problem))).toEqual(
    nodes.map(() => `${problem}: ${remedy}`),
  );
});

it.each([
  [
    'a zone for each machine',
    (name: string) => ({ address: addressOf(name), zone: `z${name[1]}` }),
    2,
  ],
  ['a machine for each server', () => ({}), 2],
  ['one machine for all', () => ({ address: '10.9.0.1' }), 2],
  ['one copy', (name: string) => ({ address: addressOf(name) }), 1],
])('with %s, nothing is reported', async (_, optionsOf, copies) => {
  const { status, warnings, findings, text } = await reportsOf(optionsOf, copies);
  expect([status.onOneMachine, warnings, findings.length]).toEqual([[], [], 1]);
  expect(text).not.toContain('machine');
});
