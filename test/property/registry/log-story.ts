/** Runs examples/partitioned-log.mjs on simulated servers, under writes and a schedule of faults, and judges the end. */

import type { Arbitrary } from 'fast-check';

import type { FolkmootNode } from '../../../src/index.ts';
import { createRegistry } from '../../../src/registry/index.ts';
import type { OwnOptions, Partitions, PartitionsOptions } from '../../../src/registry/index.ts';
import { schedules } from '../../../src/testing/fast-check.ts';
import { startCluster } from '../../../src/testing/index.ts';
import type { Fault, Schedule, TestCluster } from '../../../src/testing/index.ts';

interface Log {
  readonly logs: ReadonlyMap<number, ReadonlyMap<string, { readonly id: string }>>;
  readonly partitions: Partitions;
}

const example = new URL('../../../examples/partitioned-log.mjs', import.meta.url);
const { startLog } = (await import(example.href)) as {
  startLog(this: void, registry: object, port: number): Promise<Log>;
};

const copies = 2;
const url = (key: string): string => `http://localhost/records?key=${key}`;

/** The waits reach beyond the grace period of 10 s, so that some servers return within it and some too late. */
export function logSchedules(faultsMax: number): Arbitrary<Schedule> {
  const kinds = ['add', 'stop', 'crash', 'cut'] as const;
  const nodes = { min: 3, max: 4 };
  const drawn = schedules({ nodes, kinds, faultsMax, waitSecondsMax: 20, runningMin: copies });
  return drawn.filter(({ steps }) => steps.length > 0);
}

/** A mistake in the use of partitions. It replaces a part of what the example passes to Folkmoot, or gets from it. */
export interface Plant {
  readonly own?: (options: OwnOptions, partitions: Partitions) => Partial<OwnOptions>;
  readonly partitions?: (partitions: Partitions) => Partial<Partitions>;
}

export interface StoryOptions {
  /** The number of partitions. Default: that of the example. */
  readonly count?: number;
  readonly plant?: Plant;
}

/** What the writers share: the ids of the confirmed records by key. */
interface Ledger {
  readonly confirmed: Map<string, Set<string>>;
  sent: number;
  isOpen: boolean;
}

/** Returns the number of confirmed records. Throws if one is lost, or a partition has the wrong number of holders. */
export async function tellLogStory(
  schedule: Schedule,
  options: StoryOptions = {},
): Promise<number> {
  const ledger: Ledger = { confirmed: new Map(), sent: 0, isOpen: true };
  const { nodes, seed, steps } = schedule;
  // A slow network widens the moments in which the servers disagree about the holders.
  const network = { delay: { kind: 'uniform', minMs: 1, maxMs: 20 } } as const;
  // As in the example's commands, the first server has no seeds. So it begins as a cluster of its own at each start.
  const seedsOf = (name: string) => (name === nodes[0] ? {} : { seeds: [...nodes] });
  const cluster = await startCluster({ nodes, seed, network, node: seedsOf }, async (node) => {
    const log = await startPlanted(node, options);
    keepWriting(log.partitions, ledger);
    return log;
  });
  await recover(cluster);
  await playWithinLimit(cluster, steps);
  await recover(cluster);
  ledger.isOpen = false;
  await cluster.run(1_000);
  await judge(cluster, ledger);
  return [...ledger.confirmed.values()].reduce((sum, ids) => sum + ids.size, 0);
}

async function startPlanted(node: FolkmootNode, { count, plant }: StoryOptions): Promise<Log> {
  const registry = await createRegistry(node);
  const partitions = (service: string, given: PartitionsOptions): Partitions => {
    const real = registry.partitions(service, { ...given, count: count ?? given.count });
    const own = (calls: OwnOptions) => real.own({ ...calls, ...plant?.own?.(calls, real) });
    return replaced(real, { own, ...plant?.partitions?.(real) });
  };
  return startLog(replaced(registry, { partitions }), 80);
}

function replaced<T extends object>(target: T, parts: Partial<T>): T {
  return new Proxy(target, {
    get(_, key) {
      const value: unknown = Reflect.get(key in parts ? parts : target, key);
      return typeof value === 'function' ? (value.bind(target) as unknown) : value;
    },
  });
}

/** Writes through this server: now and then to any partition, and at once to a partition that the server has copied. */
function keepWriting(partitions: Partitions, ledger: Ledger): void {
  const keys: string[] = [];
  for (let index = 0, found = 0; found < partitions.count; index += 1) {
    const partition = partitions.partitionOf(`k${index}`);
    if (keys[partition] === undefined) found += 1;
    keys[partition] ??= `k${index}`;
  }
  const write = async (key = ''): Promise<void> => {
    if (!ledger.isOpen) return;
    ledger.sent += 1;
    const id = `r${ledger.sent}`;
    const headers = { 'idempotency-key': id };
    try {
      const response = await fetch(url(key), { method: 'POST', headers, body: id });
      await response.text();
      if (response.status !== 201) return;
      ledger.confirmed.set(key, (ledger.confirmed.get(key) ?? new Set<string>()).add(id));
    } catch {
      // The server is stopping. The record is not confirmed, so it may be lost.
    }
  };
  const writeLater = (): void => {
    const key = keys[Math.floor(Math.random() * keys.length)];
    setTimeout(() => void write(key).then(writeLater), 4_000 * Math.random());
  };
  writeLater();
  partitions.transition$.subscribe(({ partition, to }) => {
    if (to === 'acquiring') void write(keys[partition]);
  });
}

/**
 * Plays the steps, but lets the cluster recover before it would lose `copies` servers at a time. A graceful stop counts
 * as a loss if a cut may keep the server from handing its data over.
 */
async function playWithinLimit(cluster: TestCluster<Log>, steps: readonly Fault[]): Promise<void> {
  const stopping = new Set<string>();
  let [losses, isDivided] = [0, false];
  const lossesBy = (step: Fault): number => {
    if (step.kind === 'cut') return [...stopping].filter((name) => cluster.isRunning(name)).length;
    return Number(step.kind === 'crash' && (isDivided || step.isGraceful !== true));
  };
  for (const step of steps) {
    if (losses + lossesBy(step) >= copies) {
      await recover(cluster);
      [losses, isDivided] = [0, false];
    }
    losses += lossesBy(step);
    isDivided ||= step.kind === 'cut';
    await cluster.play({ steps: [step] });
    if (step.kind === 'crash') stopping.add(step.node);
    if (step.kind !== 'restart') continue;
    stopping.delete(step.node);
    // The schedule counts this server as running, so it must be up before the next server stops.
    await cluster.run(1_000);
  }
}

/**
 * Ends the cut, and waits until exactly `copies` owners have held each partition for a while. A holder that is no owner
 * does not replace a lost server: if it started alone, its copy lacks the older records.
 */
async function recover(cluster: TestCluster<Log>): Promise<void> {
  await cluster.settle({ quietMs: 0 });
  for (let seconds = 0, steadySeconds = 0; steadySeconds < 3; seconds += 1) {
    const wrong = wronglyHeld([...cluster.apps.values()]);
    if (wrong !== undefined && seconds > 90) cluster.fail(wrong);
    steadySeconds = wrong === undefined ? steadySeconds + 1 : 0;
    await cluster.run(1_000);
  }
}

function wronglyHeld(servers: readonly Log[]): string | undefined {
  for (let partition = 0; partition < (servers[0]?.partitions.count ?? 0); partition += 1) {
    const counts = [
      servers.filter(({ partitions }) => partitions.holds(partition)).length,
      servers.filter(({ partitions }) => partitions.stateOf(partition) === 'held').length,
      servers.filter(({ logs }) => logs.has(partition)).length,
      ...servers.map(({ partitions }) => partitions.holdersOfPartition(partition).length),
    ];
    if (counts.every((count) => count === copies)) continue;
    const [holders, owners, stored, ...listed] = counts;
    return `partition ${partition} has ${holders} holders, of which ${owners} are owners, is stored ${stored} times, and the servers list ${listed.join(', ')} holders`;
  }
  return undefined;
}

async function judge(cluster: TestCluster<Log>, { confirmed }: Ledger): Promise<void> {
  const { apps } = cluster;
  const wrong = wronglyHeld([...apps.values()]);
  if (wrong !== undefined) cluster.fail(wrong);
  const [reader = ''] = apps.keys();
  for (const [key, ids] of confirmed) {
    const read = await cluster.call(reader, async () => (await fetch(url(key))).json());
    const lacking = (records: Iterable<{ readonly id: string }>): string => {
      const has = new Set(Array.from(records, ({ id }) => id));
      return [...ids].filter((id) => !has.has(id)).join(', ');
    };
    const lost = lacking(read as { id: string }[]);
    if (lost !== '') cluster.fail(`confirmed records of ${key} are lost: ${lost}`);
    for (const [name, { logs, partitions }] of apps) {
      const log = logs.get(partitions.partitionOf(key));
      const missing = log === undefined ? '' : lacking(log.values());
      if (missing !== '') cluster.fail(`the holder ${name} lacks records of ${key}: ${missing}`);
    }
  }
}
