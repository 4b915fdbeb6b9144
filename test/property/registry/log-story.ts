/** Runs examples/partitioned-log on simulated servers and disks, under writes and faults, and judges the outcome. */

import type { FolkmootNode } from '../../../src/index.ts';
import { createRegistry, planRestart } from '../../../src/registry/index.ts';
import type { OwnOptions, Partitions, PartitionsOptions } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';
import type { Fault, TestCluster } from '../../../src/testing/index.ts';
import type { DiskFault, LogStory } from './log-faults.ts';
import { folder, SimulatedDisk } from './simulated-disk.ts';

const load = (file: string): Promise<unknown> =>
  import(new URL(`../../../examples/partitioned-log/${file}`, import.meta.url).href);
const { startLog } = (await load('server.mjs')) as {
  startLog(this: void, registry: object, port: number, store: object): Promise<Partitions>;
};
const { Store } = (await load('store.mjs')) as {
  Store: new (folder: string, fs: object) => object;
};

const copies = 2;
const url = (key: string): string => `http://localhost/records?key=${key}`;

/** A mistake in the program. It replaces a part of what the example passes to Folkmoot, or gets from it. */
export interface Plant {
  readonly own?: (options: OwnOptions) => OwnOptions;
  readonly partitions?: (partitions: Partitions) => Partial<Partitions>;
  readonly ignoresSync?: boolean;
}

const current = { startCluster, createRegistry, planRestart };

export interface StoryOptions {
  /** The number of partitions. Default: that of the example. */
  readonly count?: number;
  readonly plant?: Plant;
  /** Another release of Folkmoot. */
  readonly folkmoot?: typeof current;
}

/** What the writers share: the ids of the confirmed records by key. */
interface Ledger {
  readonly confirmed: Map<string, { readonly partition: number; readonly ids: Set<string> }>;
  sent: number;
  isOpen: boolean;
}

interface Stage {
  readonly cluster: TestCluster<Partitions>;
  readonly folkmoot: typeof current;
  diskOf(this: void, name: string): SimulatedDisk;
  /** Whether a disk has been lost since all partitions last had all their copies. */
  hasLostDisk: boolean;
}

/** Returns the number of confirmed records. Throws if one is ever on no disk, or if the end is not in order. */
export async function tellLogStory(story: LogStory, options: StoryOptions = {}): Promise<number> {
  const { nodes, seed, steps } = story;
  const { folkmoot = current } = options;
  const ledger: Ledger = { confirmed: new Map(), sent: 0, isOpen: true };
  const disks = new Map<string, SimulatedDisk>();
  let lost: string | undefined;
  const audit = (): void => void (lost ??= onNoDisk(ledger, [...disks.values()]));
  const diskOf = (name: string): SimulatedDisk => {
    const disk = disks.get(name) ?? new SimulatedDisk(audit);
    disk.ignoresSync = options.plant?.ignoresSync ?? false;
    disks.set(name, disk);
    return disk;
  };
  // A slow network widens the moments in which the servers disagree about the holders.
  const network = { delay: { kind: 'uniform', minMs: 1, maxMs: 20 } } as const;
  // As in the example's commands, the first server has no seeds. So it begins as a cluster of its own at each start.
  const node = (name: string) => (name === nodes[0] ? {} : { seeds: [...nodes] });
  const cluster = await folkmoot.startCluster({ nodes, seed, network, node }, async (started) => {
    const partitions = await startPlanted(started, diskOf(started.name), options);
    keepWriting(partitions, ledger, audit);
    return partitions;
  });
  cluster.always(() => void (lost !== undefined && cluster.fail(lost)));
  const stage = { cluster, folkmoot, diskOf, hasLostDisk: false };
  await recover(stage);
  for (const step of steps) await play(stage, step);
  await recover(stage);
  ledger.isOpen = false;
  await cluster.run(1_000);
  await judge(stage, ledger);
  return [...ledger.confirmed.values()].reduce((sum, { ids }) => sum + ids.size, 0);
}

async function startPlanted(
  node: FolkmootNode,
  disk: SimulatedDisk,
  { count, plant, folkmoot = current }: StoryOptions,
): Promise<Partitions> {
  const registry = await folkmoot.createRegistry(node);
  let real: Partitions | undefined;
  const partitions = (service: string, given: PartitionsOptions): Partitions => {
    const opened = registry.partitions(service, { ...given, count: count ?? given.count });
    const own = (calls: OwnOptions) => opened.own(plant?.own?.(calls) ?? calls);
    real = opened;
    return replaced(opened, { own, ...plant?.partitions?.(opened) });
  };
  await startLog(replaced(registry, { partitions }), 80, new Store(folder, disk.mount()));
  return real as Partitions;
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
function keepWriting(partitions: Partitions, ledger: Ledger, audit: () => void): void {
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
      const ids = ledger.confirmed.get(key)?.ids ?? new Set<string>();
      ledger.confirmed.set(key, { partition: partitions.partitionOf(key), ids: ids.add(id) });
      audit();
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

function onNoDisk({ confirmed }: Ledger, disks: readonly SimulatedDisk[]): string | undefined {
  for (const { partition, ids } of confirmed.values()) {
    const lost = [...ids].filter((id) => !disks.some((disk) => disk.has(partition, id)));
    if (lost.length > 0) return `confirmed records are on no disk: ${lost.join(', ')}`;
  }
  return undefined;
}

async function play(stage: Stage, step: Fault | DiskFault): Promise<void> {
  const { cluster, diskOf } = stage;
  if (step.kind === 'restart all') return restartAll(stage, step);
  if (!('server' in step)) {
    await cluster.play({ steps: [step] });
    if (step.kind === 'crash' && !cluster.isRunning(step.node)) diskOf(step.node).cutPower();
    return;
  }
  const node = cluster.names[step.server % cluster.names.length] as string;
  if (step.kind === 'fill disk') diskOf(node).isFull = true;
  else if (step.kind === 'slow disk') diskOf(node).loadingMs = 3_000;
  else if (step.kind === 'lose disk') {
    // Fewer than `copies` disks are lost at a time.
    if (stage.hasLostDisk) await recover(stage);
    stage.hasLostDisk = true;
    await play(stage, { kind: 'crash', node });
    diskOf(node).wipe();
    await play(stage, { kind: 'restart', node });
  } else if (cluster.apps.has(node) && cluster.node(node).state === 'alive') {
    // The server may be stopping already, and then refuses the plan or never answers.
    const actions = { plan: (app: Partitions) => stage.folkmoot.planRestart(app).catch(() => {}) };
    await cluster.play({ steps: [{ kind: 'do', node, what: 'plan' }] }, actions);
    await cluster.run(500);
    await play(stage, { kind: 'crash', node, isGraceful: true });
    await play(stage, { kind: 'restart', node });
  }
  await cluster.run(1_000);
}

async function restartAll(
  stage: Stage,
  { how, stopOrder, startOrder, gapMs }: Extract<DiskFault, { kind: 'restart all' }>,
): Promise<void> {
  const { cluster } = stage;
  const inOrder = (order: readonly number[]) => order.flatMap((at) => cluster.names[at] ?? []);
  for (const node of new Set([...inOrder(stopOrder), ...cluster.names])) {
    await play(stage, { kind: 'crash', node, isGraceful: how !== 'power cut' });
    if (how === 'one by one') await cluster.until(() => !cluster.isRunning(node));
  }
  await cluster.until(() => cluster.names.every((node) => !cluster.isRunning(node)));
  for (const node of inOrder(startOrder)) {
    cluster.restart(node);
    await cluster.run(gapMs);
  }
}

/** Ends all faults, starts all servers, and waits until exactly `copies` owners have held each partition for a while. */
async function recover(stage: Stage): Promise<void> {
  const { cluster, diskOf } = stage;
  for (const node of cluster.names) {
    diskOf(node).isFull = false;
    await play(stage, { kind: 'restart', node });
  }
  await cluster.settle({ quietMs: 0 });
  for (let seconds = 0, steadySeconds = 0; steadySeconds < 3; seconds += 1) {
    const wrong = wronglyHeld(stage);
    if (wrong !== undefined && seconds > 90) cluster.fail(wrong);
    steadySeconds = wrong === undefined ? steadySeconds + 1 : 0;
    await cluster.run(1_000);
  }
  stage.hasLostDisk = false;
}

function wronglyHeld({ cluster, diskOf }: Stage): string | undefined {
  const servers = [...cluster.apps.values()];
  const files = cluster.names.flatMap((name) => diskOf(name).partitions);
  for (let partition = 0; partition < (servers[0]?.count ?? 0); partition += 1) {
    const counts = [
      servers.filter((server) => server.holds(partition)).length,
      servers.filter((server) => server.stateOf(partition) === 'held').length,
      files.filter((one) => one === partition).length,
      ...servers.map((server) => server.holdersOfPartition(partition).length),
    ];
    if (counts.every((count) => count === copies)) continue;
    const [holders, owners, stored, ...listed] = counts;
    return `partition ${partition} has ${holders} holders, of which ${owners} are owners, is stored ${stored} times, and the servers list ${listed.join(', ')} holders`;
  }
  return undefined;
}

async function judge(stage: Stage, { confirmed }: Ledger): Promise<void> {
  const { cluster, diskOf } = stage;
  const wrong = wronglyHeld(stage);
  if (wrong !== undefined) cluster.fail(wrong);
  const [reader = ''] = cluster.names;
  for (const [key, { partition, ids }] of confirmed) {
    const read = await cluster.call(reader, async () => (await fetch(url(key))).json());
    const found = new Set((read as { id: string }[]).map(({ id }) => id));
    const missed = [...ids].filter((id) => !found.has(id)).join(', ');
    if (missed !== '') cluster.fail(`a read of ${key} misses confirmed records: ${missed}`);
    for (const [name, server] of cluster.apps) {
      const lacking = [...ids].filter((id) => !diskOf(name).has(partition, id)).join(', ');
      if (server.holds(partition) && lacking !== '') {
        cluster.fail(`the holder ${name} lacks records of ${key}: ${lacking}`);
      }
    }
  }
}
