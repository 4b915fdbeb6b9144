/** Plays faults on a fleet with disks, and notes each stale read and each partition that waits without need. */

import { parseNote } from '../../../src/registry/partitions/disk-note.ts';
import { DiskFleet, isInMaintenance } from './disk-fleet.ts';
import type { Disk, FleetOptions } from './disk-fleet.ts';
import { PartitionDisks } from './partition-disks.ts';

export const actions = [
  'crash',
  'power loss',
  'power loss of all',
  'start',
  'start all',
  'start under a new name',
  'cut',
  'heal',
  'planned restart',
  'allowed stop',
  'add',
  'remove',
  'stop that times out',
  'stop all',
  'maintenance',
  'end maintenance',
  'add behind the cut',
] as const;

/** `pick` chooses a server. For a cut, its bits choose several. */
export type Step = readonly [action: (typeof actions)[number], pick: number, waitMs: number];

export interface QuorumStory extends Omit<FleetOptions, 'count'> {
  /** The servers at the start, beyond `copies`. */
  readonly spare: number;
  /** The time before the first step. By default, the cluster has long been created by then. */
  readonly startMs?: number;
  readonly steps: readonly Step[];
}

export interface Outcome {
  readonly staleReads: string[];
  readonly needlessWaits: string[];
  readonly counts: Record<'reads' | 'failedReads' | 'majorities' | 'allowedStops', number>;
}

/** Long enough for a stop, a failure, `graceMs` and a copy. */
export const settledMs = 30_000;
const all = [0, 1, 2];
const disksMax = 9;

export async function playQuorumStory(story: QuorumStory): Promise<Outcome> {
  const stage = new Stage(story);
  await stage.play();
  return stage.outcome;
}

class Stage {
  readonly outcome: Outcome = {
    staleReads: [],
    needlessWaits: [],
    counts: { reads: 0, failedReads: 0, majorities: 0, allowedStops: 0 },
  };
  readonly #story: QuorumStory;
  readonly #fleet: DiskFleet;
  readonly #confirmed = all.map((): number[] => []);
  readonly #disksOf: readonly PartitionDisks[];
  #step = 'the start';
  #hasLostFounder = false;

  constructor(story: QuorumStory) {
    this.#story = story;
    this.#fleet = new DiskFleet({ ...story, count: all.length });
    this.#disksOf = all.map((one) => new PartitionDisks(this.#fleet, one, story.copies));
  }

  async play(): Promise<void> {
    const { copies, spare, startMs = 8_000, steps } = this.#story;
    for (let made = 0; made < copies + spare; made += 1) await this.#fleet.add();
    await this.#pass(startMs);
    const recovery: Step[] = [
      ['heal', 0, 21_000],
      ['start all', 0, settledMs],
    ];
    for (const [at, [action, pick, waitMs]] of [...steps, ...recovery].entries()) {
      this.#step = `step ${at} (${action})`;
      await this.#act(action, pick);
      await this.#pass(waitMs);
      if (waitMs >= settledMs) this.#demandHolders();
    }
    if (!this.#hasLostFounder) this.#demandAllCopies();
    for (const file of this.#fleet.trustedHalves)
      this.outcome.staleReads.push(`a crash would have let the half-copied file ${file} serve`);
    for (const disk of this.#fleet.disks) this.#fleet.end(disk, 'crashed');
  }

  async #act(action: Step[0], pick: number): Promise<void> {
    const fleet = this.#fleet;
    const { running } = fleet;
    // The manual's exception: as many unused disks as `copies` that meet alone.
    const unusedCount = fleet.disks.filter(({ note }) => note === undefined).length;
    const areManyUnused = unusedCount >= this.#story.copies;
    const mayStartUnused = !areManyUnused || (action === 'start all' && !fleet.network.isCut);
    const down = fleet.disks.filter(({ server, note }) => !server && (note || mayStartUnused));
    const [up, off] = [running[pick % running.length], down[pick % down.length]];
    switch (action) {
      case 'crash':
        return up && fleet.end(up, 'crashed');
      case 'power loss':
        return up && fleet.end(up, 'silent');
      case 'power loss of all':
        return running.forEach((disk) => fleet.end(disk, 'silent'));
      case 'start under a new name':
        // Only its note tells the others that this is the same disk.
        if (off && !off.note && !this.#disksOf.every(({ isCreated }) => isCreated))
          this.#hasLostFounder = true;
        return off && fleet.start(Object.assign(off, { name: `${off.name}x` }));
      case 'start':
        return off && fleet.start(off);
      case 'start all':
        await this.#act('end maintenance', pick);
        for (const disk of down) await fleet.start(disk);
        // They meet the others before the next cut.
        if (areManyUnused && down.length > 0) fleet.changedAt = fleet.time.now();
        return;
      case 'end maintenance':
        for (const { server } of running)
          if (isInMaintenance(server)) server.change({ mode: 'serving' });
        return;
      case 'cut':
        await this.#untilCalm();
        return fleet.network.cut(
          fleet.disks.flatMap(({ name }, at) => ((pick >> at) & 1 ? name : [])),
        );
      case 'heal':
        return fleet.network.cut([]);
      case 'planned restart':
      case 'remove':
        return up && this.#stop(up, action === 'planned restart');
      case 'stop that times out':
        return up && this.#stopEarly(up);
      case 'stop all':
        return running.forEach((disk) => this.#stop(disk, false));
      case 'maintenance':
        if (up?.server.instance.mode === 'serving') up.server.change({ mode: 'maintenance' });
        return;
      case 'allowed stop':
        return this.#stopIfAllowed(pick);
      case 'add':
      case 'add behind the cut':
        return this.#add(action !== 'add' && fleet.network.isCut, unusedCount);
      default:
        return action satisfies never;
    }
  }

  async #add(isBehindCut: boolean, unusedCount: number): Promise<void> {
    const fleet = this.#fleet;
    const meetsOlder = fleet.running.some(
      ({ name, note }) => note && fleet.network.wouldMeet(name, isBehindCut),
    );
    const mayStart = meetsOlder || unusedCount + 1 < this.#story.copies;
    if (mayStart && fleet.disks.length < disksMax) await fleet.add({ isBehindCut });
  }

  /** The manual's exception: a cut within a second of a change of holders. */
  async #untilCalm(): Promise<void> {
    const fleet = this.#fleet;
    const deadline = fleet.time.now() + 4 * settledMs;
    while (fleet.time.now() - fleet.changedAt < 1_000) {
      if (fleet.time.now() > deadline)
        return void this.outcome.needlessWaits.push(
          `before ${this.#step}, the holders never settle`,
        );
      await this.#pass(250);
    }
  }

  #stop(disk: Disk, isPlanned: boolean): void {
    const { server } = disk;
    if (server?.instance.mode !== 'serving') return;
    if (isPlanned) void server.partitions.planRestart();
    void server.stop().then(() => {
      if (disk.server !== server) return;
      // The end of a hand-over can fall between two looks.
      for (const disks of this.#disksOf) disks.update();
      this.#fleet.end(disk, 'left');
    });
  }

  /** The process leaves before its hand-over has begun. */
  #stopEarly(disk: Disk): void {
    const { server } = disk;
    if (server?.instance.mode !== 'serving') return;
    void server.stop();
    this.#fleet.time.after(700, () => {
      if (disk.server === server) this.#fleet.end(disk, 'left');
    });
  }

  async #stopIfAllowed(pick: number): Promise<void> {
    // As the manual says, the answer lags behind a fault.
    await this.#pass(this.#fleet.network.detectionMs + 1_000);
    const { running } = this.#fleet;
    const disk = running[pick % running.length];
    const servers = disk?.server.partitions.status()?.servers ?? [];
    if (!disk || !servers.find(({ node }) => node === disk.name)?.canStop) return;
    if (running.some(({ server }) => server.instance.mode !== 'serving')) return;
    const served = all.filter((one) => this.#fleet.holdersOf(one).length > 0);
    if (pick % 2 === 0) this.#fleet.end(disk, 'silent');
    else this.#stop(disk, true);
    this.outcome.counts.allowedStops += 1;
    await this.#pass(settledMs);
    for (const partition of served) this.#demandHolder(partition);
  }

  #demandHolders(): void {
    const { running, network } = this.#fleet;
    const reaches = (from: string, to: string): boolean => {
      const server = network.reach(from, to);
      return server !== undefined && !isInMaintenance(server);
    };
    for (const partition of all) {
      const meetsMost = ({ name }: Disk): boolean =>
        this.#disksOf[partition]!.areMost((disk) => reaches(name, disk.name));
      const mayWait = this.#hasLostFounder && !this.#disksOf[partition]!.isCreated;
      if (mayWait || !running.some(meetsMost)) continue;
      this.outcome.counts.majorities += 1;
      this.#demandHolder(partition);
    }
  }

  /** One holder is not enough for a quorum, so with all disks back, the owners must be able to fetch from it. */
  #demandAllCopies(): void {
    const needed = Math.min(this.#story.copies, this.#fleet.running.length);
    for (const partition of all) {
      const { length } = this.#fleet.holdersOf(partition);
      if (length < needed)
        this.outcome.needlessWaits.push(`at the end, partition ${partition} has ${length} holders`);
      else if (length >= this.#story.copies) this.#demandPlainQuorum(partition);
    }
  }

  /** A disk that is remembered without need, or a precaution that has not ended, would make the next fault an outage. */
  #demandPlainQuorum(partition: number): void {
    const { copies } = this.#story;
    for (const { name, note, server } of this.#fleet.holdersOf(partition)) {
      const size = parseNote('note', note).groups.get(partition)?.length;
      const quorum = server.partitions.quorumOf(partition);
      if (size === copies && quorum === Math.floor(copies / 2) + 1) continue;
      this.outcome.needlessWaits.push(
        `at the end, ${name} needs ${quorum} of ${size} disks for partition ${partition}`,
      );
    }
  }

  #demandHolder(partition: number): void {
    if (this.#fleet.holdersOf(partition).length > 0) return;
    this.outcome.needlessWaits.push(`after ${this.#step}, partition ${partition} has no holder`);
  }

  /** Looks often just after a fault, and less often later. */
  async #pass(ms: number): Promise<void> {
    for (let passed = 0; passed < ms;) {
      const tickMs = Math.min(ms - passed, 50 + passed / 3);
      await this.#fleet.time.run(tickMs);
      passed += tickMs;
      for (const partition of all) {
        this.#use(partition);
        this.#disksOf[partition]!.update();
      }
    }
  }

  #use(partition: number): void {
    const { counts, staleReads } = this.outcome;
    const confirmed = this.#confirmed[partition]!;
    for (const { name, server } of this.#fleet.running) {
      const missed = this.#fleet.read(server, partition, confirmed);
      counts[missed === undefined ? 'failedReads' : 'reads'] += 1;
      if (missed?.length)
        staleReads.push(`after ${this.#step}, ${name} reads partition ${partition}`);
    }
    // The servers take turns, so each side of a cut tries to write.
    const { running } = this.#fleet;
    const writer = running[(counts.reads + counts.failedReads + partition) % (running.length + 1)];
    const record = writer && this.#fleet.write(writer.server, partition);
    if (record !== undefined) confirmed.push(record);
  }
}
