/** Scenarios of servers that know nothing of each other but one source of seeds, which is not to be trusted. */

import * as fc from 'fast-check';
import { seededRandom } from '../../../src/utils/random.ts';
import { startCluster } from '../../../src/testing/index.ts';
import type { TestCluster } from '../../../src/testing/index.ts';

/** What the source gives: all servers, a random part, the same part for the same asker, or nothing. */
const answers = ['all', 'some', 'islands', 'none', 'error', 'silence'] as const;
type Answer = (typeof answers)[number];

export interface SeedStep {
  readonly kind: 'start' | 'stop' | 'crash' | 'cut' | 'heal' | Answer;
  /** The servers concerned: `share` of them, from this one on. */
  readonly first: number;
  readonly share: number;
  readonly thenMs: number;
}

export interface SeedScenario {
  readonly seed: number;
  readonly nodes: number;
  readonly steps: readonly SeedStep[];
}

/** Two intervals between look-ups, and a timeout of one that hangs. */
const healedWithinMs = 180_000;

export function seedScenarios(nodes: { min: number; max: number }): fc.Arbitrary<SeedScenario> {
  const step = fc.record({
    kind: fc.constantFrom('start', 'start', 'start', 'stop', 'crash', 'cut', 'heal', ...answers),
    first: fc.nat(nodes.max),
    share: fc.constantFrom(0, 0.3, 0.6, 1),
    thenMs: fc.constantFrom(0, 10, 300, 5_000, 45_000, 200_000),
  });
  return fc.record({
    seed: fc.noShrink(fc.nat(2 ** 31 - 1)),
    nodes: fc.integer(nodes),
    steps: fc.array(step, { maxLength: 14, size: 'max' }),
  });
}

/**
 * Tells the scenario, then ends its faults, starts what is down, and waits until all are one cluster and ready.
 * Resolves to the cluster, and the virtual ms that this took.
 */
export async function playSeedScenario({ seed, nodes, steps }: SeedScenario) {
  const random = seededRandom(seed);
  const all = Array.from({ length: nodes }, (_, at) => `10.0.${(at + 1) >> 8}.${(at + 1) & 0xff}`);
  let answer: Answer = 'none';
  const source = (asker: number): readonly string[] | Promise<never> => {
    if (answer === 'error') throw new Error('the source is down');
    if (answer === 'silence') return new Promise(() => undefined);
    if (answer === 'some') return all.filter(() => random() < 0.3);
    if (answer === 'islands') return all.filter((_, at) => at % 3 === asker % 3);
    return answer === 'all' ? all : [];
  };
  const node = (name: string) => ({
    seeds: [() => source(Number(name.slice(1)) - 1)],
    journalEntriesMax: 1,
  });
  const cluster = await startCluster({ nodes, seed, node, join: false }, () => undefined);
  for (const name of cluster.names) cluster.crash(name);
  for (const { kind, first, share, thenMs } of steps) {
    const count = Math.max(1, Math.round(share * nodes));
    const names = Array.from({ length: count }, (_, at) => `n${((first + at) % nodes) + 1}`);
    if ((answers as readonly string[]).includes(kind)) answer = kind as Answer;
    else await act(cluster, kind, names);
    await cluster.run(thenMs);
  }
  answer = 'all';
  const began = cluster.now;
  await act(cluster, 'start', cluster.names);
  await cluster.settle({ withinMs: healedWithinMs, quietMs: 0 });
  const tookMs = cluster.now - began;
  const ready = cluster.names.map((name) => cluster.node(name));
  await cluster.until(() => ready.every(({ isReady }) => isReady), {
    what: 'readiness',
    withinMs: 11_000,
  });
  return { cluster, tookMs };
}

async function act(
  cluster: TestCluster<undefined>,
  kind: SeedStep['kind'],
  names: readonly string[],
) {
  const running = names.filter((name) => cluster.isRunning(name));
  if (kind === 'heal') cluster.faults.heal();
  if (kind === 'cut') {
    cluster.faults.partition(
      names,
      cluster.names.filter((name) => !names.includes(name)),
    );
  }
  if (kind === 'start') {
    for (const name of names) if (!cluster.isRunning(name)) cluster.restart(name);
  }
  if (kind === 'stop') {
    await cluster.until(() => running.every((name) => cluster.apps.has(name)));
    await cluster.until(Promise.all(running.map((name) => cluster.node(name).stop())));
  }
  if (kind === 'stop' || kind === 'crash') for (const name of running) cluster.crash(name);
}
