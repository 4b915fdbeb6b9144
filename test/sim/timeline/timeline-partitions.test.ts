/** A timeline explains a service with partitions. */

import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, vi } from 'vitest';

import { createRegistry } from '../../../src/registry/index.ts';
import type { OwnOptions } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';
import type { TestClusterOptions } from '../../../src/testing/index.ts';
import { timelineOf } from '../../support/simulation/timeline-of.ts';

const nothing = (): void => undefined;

function startMeters(calls: Partial<OwnOptions>, options: Partial<TestClusterOptions> = {}) {
  return startCluster({ nodes: ['a'], trace: 'hash', ...options }, async (node) => {
    const registry = await createRegistry(node);
    const all = { acquire: nothing, sync: nothing, release: nothing, stored: false as const };
    await registry.partitions('meter', { count: 4 }).own({ ...all, ...calls });
    await registry.register({ service: 'meter', port: 80 });
    return registry;
  });
}

async function moveAndLose(options?: Partial<TestClusterOptions>): Promise<string> {
  using cluster = await startMeters({ acquire: () => sleep(20) }, options);
  await cluster.run(10_000);
  cluster.add('b');
  await cluster.run(20_000);
  cluster.crash('b');
  await cluster.run(30_000);
  return cluster.traceHash();
}

it('a timeline shows the calls of a move, and the warning of a loss, and changes nothing', async () => {
  const hashes = [await moveAndLose()];
  const printed = await timelineOf(async () => void hashes.push(await moveAndLose()));
  expect(printed).toMatch(/a {2}acquire meter \d with origin new {2}=> done \(20 ms\)/);
  expect(printed).toMatch(
    /b {2}acquire meter (\d) from a {2}=> done[^]*a {2}sync meter \1 to b {2}=> done[^]*a {2}release meter \1 {2}=> done/,
  );
  expect(printed).toMatch(/a {2}! warning: .*last copy.*service: 'meter'/);
  expect(hashes[1]).toBe(hashes[0]);
});

it('a logger of the test keeps its warnings', async () => {
  const warn = vi.fn<() => void>();
  const logger = { debug: nothing, info: nothing, warn, error: nothing };
  const printed = await timelineOf(async () => void (await moveAndLose({ node: { logger } })));
  expect(warn).toHaveBeenCalled();
  expect(printed).not.toContain('last copy');
});

it.each<[string, OwnOptions['acquire'], string]>([
  ['throws', () => JSON.parse('no disk'), 'failed: Unexpected token'],
  ['rejects', () => Promise.reject(new Error('no disk')), 'failed: no disk (0 ms)'],
  ['hangs until a crash', () => new Promise(nothing), 'its process ends first'],
])('a timeline shows a call that %s', async (_, acquire, outcome) => {
  const printed = await timelineOf(async () => {
    using cluster = await startMeters({ acquire });
    await cluster.run(10_000);
    cluster.crash('a');
  });
  expect(printed).toContain(`acquire meter 0 with origin new  => ${outcome}`);
});

it('a timeline tells a call that is aborted from one that outlasts the run', async () => {
  const acquire: OwnOptions['acquire'] = (_, { signal }) => sleep(600_000, null, { signal });
  const printed = await timelineOf(async () => {
    using cluster = await startMeters({ acquire });
    await cluster.run(10_000);
    await cluster.call('a', (registry) => registry.close());
    cluster.add('b');
    await cluster.run(10_000);
  });
  expect(printed).toMatch(/a {2}acquire meter \d .*=> aborted/);
  expect(printed).toMatch(/b {2}acquire meter \d .*=> the run ends first/);
});
