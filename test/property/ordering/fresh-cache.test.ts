/** After cuts, pauses and starts, a cache that follows the manual's recipe is fresh, but for the losses that it names. */

import { compileFunction } from 'node:vm';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { missedEvents } from '../../../src/index.ts';
import type { FolkmootNode } from '../../../src/index.ts';
import { startCluster } from '../../../src/testing/index.ts';
import type { TestCluster } from '../../../src/testing/index.ts';
import { cases } from '../../support/runner/cases.ts';
import { blockWith } from '../../support/results/page-lines.ts';

const recipe = blockWith('reference/MESSAGING.md', 'keepFresh').replace(/^import .*/, '');
const keepFresh = compileFunction(`${recipe}; return keepFresh;`, ['missedEvents'])(
  missedEvents,
) as (node: FolkmootNode, cache: Set<string>) => Promise<unknown>;

const eventSlots = 32;

interface Server {
  readonly cache: Set<string>;
  /** The keys that this server has written. */
  readonly own: Set<string>;
  /** The Lamport time of each event that has arrived, by its key. */
  readonly times: Map<string, number>;
}

const steps = fc.record({
  fault: fc.constantFrom('none', 'cut', 'heal', 'pause', 'start'),
  victim: fc.nat(9),
  writer: fc.nat(9),
  writes: fc.nat(2 * eventSlots),
  restMs: fc.constantFrom(0, 300, 2_000, 15_000),
});
type Step = typeof steps extends fc.Arbitrary<infer Value> ? Value : never;

function serve(node: FolkmootNode): Server {
  const server: Server = { cache: new Set(), own: new Set(), times: new Map() };
  node.event$.subscribe(({ payload, time }) =>
    server.times.set(Buffer.from(payload).toString(), time),
  );
  void keepFresh(node, server.cache);
  return server;
}

/** Every cache holds the old value of a key when that key is written. */
async function write(cluster: TestCluster<Server>, name: string, key: string): Promise<void> {
  for (const { cache } of cluster.apps.values()) cache.add(key);
  cluster.apps.get(name)?.own.add(key);
  let isSent = false;
  const sending = cluster
    .node(name)
    .emit('invalidate', key)
    .finally(() => (isSent = true));
  await cluster.run(20);
  // An event during the first join waits, for at most 1.5 s.
  await cluster.until(() => isSent, { withinMs: 1_500 });
  await sending;
}

async function play(cluster: TestCluster<Server>, step: Step, number: number): Promise<void> {
  const nameAt = (index: number) => cluster.names[index % cluster.names.length] as string;
  const [victim, writer] = [nameAt(step.victim), nameAt(step.writer)];
  if (step.fault === 'cut') cluster.faults.isolate([victim]);
  if (step.fault === 'heal') cluster.faults.heal();
  if (step.fault === 'pause' && !cluster.isPaused(victim)) cluster.faults.pause(victim, 3_000);
  if (step.fault === 'start') {
    const name = cluster.add();
    await cluster.until(() => cluster.apps.has(name));
    await write(cluster, name, `early ${number}`);
  }
  for (let at = 0; at < step.writes && !cluster.isPaused(writer); at += 1) {
    await write(cluster, writer, `${number}.${at}`);
  }
  await cluster.run(step.restMs);
}

it('the manual’s cache keeps a stale key only if its event shares an old Lamport time with another', () =>
  fc.assert(
    fc.property(
      fc.nat(),
      fc.boolean(),
      fc.array(steps, { minLength: 2, maxLength: 7 }),
      async (seed, ignoreOld, scenario) => {
        const node = { seeds: ['n1', 'n2', 'n3'], ignoreOld, limits: { eventSlots } };
        const cluster = await startCluster({ nodes: 3, seed, join: false, node }, serve);
        await cluster.settle({ quietMs: 1_000 });
        for (const [number, step] of scenario.entries()) await play(cluster, step, number);
        await cluster.settle({ quietMs: 150_000 });

        const servers = [...cluster.apps.values()];
        const clock = Math.max(...servers.flatMap(({ times }) => [...times.values()])) + 1;
        const hasCut = scenario.some(({ fault }) => fault === 'cut' || fault === 'pause');
        const keys = [...new Set(servers.flatMap(({ times }) => [...times.keys()]))];
        // The sender of an early event knows only its provisional time, which is lower.
        const timeOf = (key: string) =>
          Math.max(...servers.map(({ times }) => times.get(key) ?? 0));
        for (const [name, { cache, times, own }] of cluster.apps) {
          // These times show no gap: their event has arrived, was reported as missed, or is older than the server.
          const used = new Set(keys.filter((key) => !cache.has(key)).map(timeOf));
          const fromOthers = [...times].filter(([key]) => !own.has(key)).map(([, time]) => time);
          const skippedBefore =
            ignoreOld && !node.seeds.includes(name) ? Math.min(...fromOthers) : 0;
          const isNamedLoss = (key: string): boolean =>
            hasCut &&
            used.has(timeOf(key)) &&
            timeOf(key) < Math.max(clock - eventSlots, skippedBefore);
          expect(
            [...cache].filter((key) => !isNamedLoss(key)),
            name,
          ).toEqual([]);
        }
      },
    ),
    { numRuns: cases(20) },
  ));
