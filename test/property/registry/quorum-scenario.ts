/** Plays faults on a fleet with disks, and notes each stale read and each partition that waits without need. */

import {
  compareEpochs,
  diskOf,
  majorityOf,
  replicasOf,
  unknownRow,
} from '../../../src/registry/partitions/agreement/agreement.ts';
import type { Row } from '../../../src/registry/partitions/agreement/agreement.ts';
import { DiskFleet, isInMaintenance } from '../../support/partitions/disk-fleet.ts';
import type { Disk, FleetOptions } from '../../support/partitions/disk-fleet.ts';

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
  'fill disk',
  'slow disk',
  'mend disks',
  'lose disk',
  'lose file',
  'give up',
] as const;

/** `pick` chooses a server. For a cut, its bits choose several. */
export type Step = readonly [action: (typeof actions)[number], pick: number, waitMs: number];

export interface QuorumScenario extends Omit<FleetOptions, 'count'> {
  /** The servers at the start, beyond `copies`. */
  readonly spare: number;
  /** The time before the first step. By default, the cluster has long been created by then. */
  readonly startMs?: number;
  readonly steps: readonly Step[];
}

export interface Outcome {
  /** Also has the confirmed records that are missing in the end. */
  readonly staleReads: string[];
  readonly needlessWaits: string[];
  readonly counts: Record<
    'reads' | 'failedReads' | 'majorities' | 'allowedStops' | 'merges',
    number
  >;
}

/** Long enough for a stop, a failure, `graceMs` and a copy. */
export const settledMs = 30_000;
const all = [0, 1, 2];
const disksMax = 9;

export async function playQuorumScenario(scenario: QuorumScenario): Promise<Outcome> {
  const fixture = new Fixture(scenario);
  await fixture.play();
  return fixture.outcome;
}

class Fixture {
  readonly outcome: Outcome = {
    staleReads: [],
    needlessWaits: [],
    counts: { reads: 0, failedReads: 0, majorities: 0, allowedStops: 0, merges: 0 },
  };
  readonly #scenario: QuorumScenario;
  readonly #fleet: DiskFleet;
  readonly #confirmed = all.map((): number[] => []);
  #step = 'the start';
  #hasLostData = false;
  #hasGivenUp = false;

  constructor(scenario: QuorumScenario) {
    this.#scenario = scenario;
    this.#fleet = new DiskFleet({ ...scenario, count: all.length });
  }

  async play(): Promise<void> {
    const { copies, spare, startMs = 8_000, steps } = this.#scenario;
    for (let made = 0; made < copies + spare; made += 1) await this.#fleet.add();
    await this.#pass(startMs);
    const recovery: Step[] = [
      ['mend disks', 0, 0],
      ['heal', 0, 21_000],
      ['start all', 0, 2 * settledMs],
    ];
    for (const [at, [action, pick, waitMs]] of [...steps, ...recovery].entries()) {
      this.#step = `step ${at} (${action})`;
      await this.#act(action, pick);
      await this.#pass(waitMs);
      if (waitMs >= settledMs) this.#requireHolders();
    }
    if (this.#hasLostData) await this.#act('give up', 0).then(() => this.#pass(2 * settledMs));
    for (const partition of all) this.#requireAllCopies(partition);
    this.outcome.counts.merges = Number(this.#fleet.clusters.size > 1);
    for (const file of this.#fleet.trustedHalves)
      this.outcome.staleReads.push(`a crash would have let the half-copied file ${file} serve`);
    for (const disk of this.#fleet.disks) this.#fleet.end(disk, 'crashed');
  }

  async #act(action: Step[0], pick: number): Promise<void> {
    const fleet = this.#fleet;
    const { running } = fleet;
    const down = fleet.disks.filter(({ server }) => !server);
    const [up, off] = [running[pick % running.length], down[pick % down.length]];
    switch (action) {
      case 'crash':
        return up && fleet.end(up, 'crashed');
      case 'power loss':
        return up && fleet.end(up, 'silent');
      case 'power loss of all':
        return running.forEach((disk) => fleet.end(disk, 'silent'));
      case 'start under a new name':
        return off && fleet.start(Object.assign(off, { name: `${off.name}x` }));
      case 'start':
        return off && fleet.start(off);
      case 'start all':
        await this.#act('end maintenance', pick);
        for (const disk of down) await fleet.start(disk);
        return;
      case 'end maintenance':
        for (const { server } of running)
          if (isInMaintenance(server)) server.change({ mode: 'serving' });
        return;
      case 'cut':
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
        if (fleet.disks.length < disksMax) await fleet.add({ isBehindCut: action !== 'add' });
        return;
      case 'fill disk':
      case 'slow disk':
        if (up) up.fault = action === 'fill disk' ? 'full' : 'slow';
        return;
      case 'mend disks':
        return fleet.disks.forEach((disk) => (disk.fault = undefined));
      case 'lose disk':
      case 'lose file':
        return up && this.#lose(up, action === 'lose disk' ? all : [pick % all.length]);
      case 'give up':
        if (up?.server.partitions.giveUp().length) this.#hasGivenUp = true;
        return;
      default:
        return action satisfies never;
    }
  }

  /** One loss is all that each group can outlast. A record of which it takes the only copy is no longer expected. */
  #lose(disk: Disk, partitions: readonly number[]): void {
    if (this.#hasLostData) return;
    this.#hasLostData = true;
    for (const partition of partitions) {
      const others = this.#fleet.disks.filter((other) => other !== disk);
      const file = disk.files.get(partition);
      const isKept = (record: number): boolean =>
        !file?.has(record) || others.some(({ files }) => files.get(partition)?.has(record));
      this.#confirmed[partition] = this.#confirmed[partition]!.filter(isKept);
      disk.files.delete(partition);
      disk.server?.partitions.reportBadCopy(partition);
    }
    // A file that vanishes before its copy is finished cannot be reported, so that server restarts too.
    const isCopying = partitions.some(
      (one) => disk.server?.partitions.stateOf(one) === 'acquiring',
    );
    if (partitions === all || isCopying) this.#fleet.end(disk, 'crashed');
    if (partitions === all) disk.text = disk.note = undefined;
  }

  #stop(disk: Disk, isPlanned: boolean): void {
    const { server } = disk;
    if (server?.instance.mode !== 'serving') return;
    if (isPlanned) void server.partitions.planRestart();
    void server.stop().then(() => {
      if (disk.server === server) this.#fleet.end(disk, 'left');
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
    if (running.some(({ server, fault }) => server.instance.mode !== 'serving' || fault)) return;
    const served = all.filter((one) => this.#fleet.holdersOf(one).length > 0);
    if (pick % 2 === 0) this.#fleet.end(disk, 'silent');
    else this.#stop(disk, true);
    this.outcome.counts.allowedStops += 1;
    await this.#pass(settledMs);
    for (const partition of served) this.#requireHolder(partition);
  }

  /** The latest row in any note. */
  #rowOf(partition: number): Row {
    const rows = this.#fleet.disks.flatMap(({ note }) => note?.rows.get(partition) ?? []);
    return rows.sort(compareEpochs).at(-1) ?? unknownRow;
  }

  /** A partition has a holder where most of its group is, and elsewhere its replicas name a disk that they do not reach. */
  #requireHolders(): void {
    const { running, network, clusters } = this.#fleet;
    if (clusters.size !== 1 || this.#hasLostData || this.#hasGivenUp) return;
    for (const partition of all) {
      const row = this.#rowOf(partition);
      const isIn = (members: readonly string[], { note }: Disk): boolean =>
        members.some((member) => diskOf(member) === note?.disk);
      for (const { name, server, note } of running.filter((disk) =>
        isIn(replicasOf(row.group), disk),
      )) {
        const near = running.filter((disk) => network.reach(name, disk.name));
        if (near.some(({ fault, server: one }) => fault || one.instance.mode !== 'serving'))
          continue;
        const members = near.filter((disk) => isIn(row.group, disk));
        if (members.length >= majorityOf(row.group) && row.missed.length === 0) {
          this.outcome.counts.majorities += 1;
          this.#requireHolder(partition);
        }
        const { holders, awaited, reason } = server.partitions.status()!.partitions[partition]!;
        // A founder that was cut off before it heard the last signature knows no group yet.
        const isNamed = note?.cluster
          ? awaited.some((node) => !network.reach(name, node))
          : reason.includes('a new cluster needs');
        if (holders.length === 0 && !isNamed)
          this.outcome.needlessWaits.push(
            `after ${this.#step}, ${name} names no disk for ${partition}`,
          );
      }
    }
  }

  /** With all disks back and sound, nothing waits or moves, each holder has each record, and the claims have no rows. */
  #requireAllCopies(partition: number): void {
    const { needlessWaits, staleReads } = this.outcome;
    const holders = this.#fleet.holdersOf(partition);
    const { copies } = this.#scenario;
    if (holders.length !== copies)
      needlessWaits.push(`at the end, partition ${partition} has ${holders.length} holders`);
    const asked = holders.map(({ name }) => name);
    for (const { name, server, files } of holders) {
      const quorum = server.partitions.quorumOf(partition, asked);
      const { reason } = server.partitions.status()!.partitions[partition]!;
      if (quorum !== Math.floor(copies / 2) + 1 || reason !== '' || server.claim?.rows.length)
        needlessWaits.push(
          `at the end, ${name} needs ${quorum} answers for ${partition}: ${reason}`,
        );
      if (this.#confirmed[partition]!.some((record) => !files.get(partition)!.has(record)))
        staleReads.push(`at the end, ${name} lacks records of partition ${partition}`);
    }
  }

  #requireHolder(partition: number): void {
    if (this.#fleet.holdersOf(partition).length > 0) return;
    this.outcome.needlessWaits.push(`after ${this.#step}, partition ${partition} has no holder`);
  }

  /** Looks often just after a fault, and less often later. */
  async #pass(ms: number): Promise<void> {
    for (let passed = 0; passed < ms;) {
      const tickMs = Math.min(ms - passed, 50 + passed / 3);
      await this.#fleet.time.run(tickMs);
      passed += tickMs;
      for (const partition of all) this.#use(partition);
    }
  }

  #use(partition: number): void {
    const { counts, staleReads } = this.outcome;
    const confirmed = this.#confirmed[partition]!;
    // Giving up ends the promise, and so do unused disks that meet alone. No record may be lost even so.
    const isPromised = !this.#hasGivenUp && this.#fleet.clusters.size <= 1;
    for (const { name, server } of this.#fleet.running) {
      const missed = this.#fleet.read(server, partition, confirmed);
      counts[missed === undefined ? 'failedReads' : 'reads'] += 1;
      if (missed?.length && isPromised)
        staleReads.push(`after ${this.#step}, ${name} reads partition ${partition}`);
    }
    // The servers take turns, so each side of a cut tries to write.
    const { running } = this.#fleet;
    const writer = running[(counts.reads + counts.failedReads + partition) % (running.length + 1)];
    const record = writer && this.#fleet.write(writer.server, partition);
    if (record !== undefined) confirmed.push(record);
  }
}
