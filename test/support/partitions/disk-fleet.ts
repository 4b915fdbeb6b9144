/** Servers that keep partitions on disks, and write and read them with nothing but the quorums that the holders demand. */

import type { ServiceInstance } from '../../../src/registry/api.ts';
import type { OwnOptions } from '../../../src/registry/partitions/api.ts';
import { parseNote } from '../../../src/registry/partitions/local/disk-note.ts';
import type { Note } from '../../../src/registry/partitions/local/disk-note.ts';
import { Server, Time } from './partitions-fixture.ts';
import { LaggingNetwork } from './lagging-network.ts';
import type { NetworkOptions } from './lagging-network.ts';

export interface FleetOptions extends NetworkOptions {
  readonly count: number;
  readonly copies: number;
  /** How long it takes to copy a file. */
  readonly copyMs: number;
  /** Whether a copy needs its sources only when it begins, and so can finish behind a cut. */
  readonly isCopyBuffered?: boolean;
  /** How long each server takes to open a file of its own. The list repeats. */
  readonly opensMs?: readonly number[];
  /** How long a `sync` takes, for all servers or for each. The list repeats. */
  readonly syncMs?: number | readonly number[];
  /** How long it takes to save the note. */
  readonly saveMs?: number;
  /** How late each server hears of the others. The list repeats. */
  readonly lagsMs: readonly number[];
}

export interface Disk {
  /** The name of the server that uses it, or has used it last. */
  name: string;
  server?: Server | undefined;
  text?: string | undefined;
  note?: Note | undefined;
  /** A full disk takes no records and no note. A slow one needs 4 s for a note. */
  fault?: 'full' | 'full but for the note' | 'slow' | undefined;
  /** The records of each partition. */
  readonly files: Map<number, Set<number>>;
}

export function isInMaintenance({ instance }: Server): boolean {
  return instance.mode === 'maintenance';
}

export class DiskFleet {
  readonly time = new Time();
  readonly network: LaggingNetwork;
  readonly disks: Disk[] = [];
  /** The files that were being copied while the note said that they were whole. */
  readonly trustedHalves: string[] = [];
  /** The ids of all clusters that a note has ever had. */
  readonly clusters = new Set<string>();
  /** What the servers that start from now on give `own`. */
  startEmpty: OwnOptions['startEmpty'];
  readonly #options: FleetOptions;
  #serial = 0;

  constructor(options: FleetOptions) {
    this.#options = options;
    this.network = new LaggingNetwork(this.time, options);
  }

  get running(): (Disk & { server: Server })[] {
    return this.disks.filter((disk): disk is Disk & { server: Server } => !!disk.server);
  }

  holdersOf(partition: number): (Disk & { server: Server })[] {
    return this.running.filter(({ server }) => server.partitions.holds(partition));
  }

  async add({ isBehindCut = false } = {}): Promise<void> {
    const disk = { name: `n${this.disks.length}`, files: new Map() };
    this.disks.push(disk);
    if (isBehindCut) this.network.putBehindCut(disk.name);
    await this.start(disk);
  }

  /** `own` is called after `readyMs`, in which the server can hear of the others. */
  async start(disk: Disk, readyMs = 0): Promise<void> {
    const { count, copies, lagsMs } = this.#options;
    const server = new Server(this.time, disk.name, { count, copies });
    disk.server = server;
    server.change({ epoch: (this.#serial += 1) });
    this.network.join(server, lagsMs[this.disks.indexOf(disk) % lagsMs.length]!);
    if (readyMs > 0) await this.time.run(readyMs);
    await server.partitions.own(this.#callsOf(disk, server));
  }

  end(disk: Disk, how: 'left' | 'crashed' | 'silent'): void {
    const { server } = disk;
    if (server === undefined) return;
    disk.server = undefined;
    this.network.remove(server, how);
    server.partitions.close();
  }

  /** Returns the record if it is confirmed. */
  write(through: Server, partition: number): number | undefined {
    const record = (this.#serial += 1);
    const { answering, quorum } = this.#ask(
      through,
      partition,
      ({ fault }) => !fault?.startsWith('full'),
    );
    for (const { files, server } of answering) {
      const isReached = ({ node }: ServiceInstance) => answering.some(({ name }) => name === node);
      files.get(partition)!.add(record);
      if (!server.partitions.holdersOfPartition(partition).every(isReached)) {
        server.partitions.requestSync(partition);
      }
    }
    return answering.length >= quorum ? record : undefined;
  }

  /** The records that a read can miss, if the holders answer in the worst order. `undefined` if the read fails. */
  read(through: Server, partition: number, records: readonly number[]): number[] | undefined {
    const { answering, quorum } = this.#ask(through, partition);
    if (answering.length < quorum) return undefined;
    const lacking = (record: number) =>
      answering.filter(({ files }) => !files.get(partition)!.has(record));
    return records.filter((record) => lacking(record).length >= quorum);
  }

  #ask(through: Server, partition: number, isAble: (disk: Disk) => boolean = () => true) {
    const holders = through.partitions.holdersOfPartition(partition);
    const answering = holders
      .flatMap((holder) => this.#holding(through, holder, partition) ?? [])
      .filter(isAble);
    const asked = holders.map(({ node }) => node);
    const quorums = answering.map(({ server }) => server.partitions.quorumOf(partition, asked));
    return { answering, quorum: Math.max(1, ...quorums) };
  }

  #holding(from: Server, { node }: ServiceInstance, partition: number) {
    const server = this.network.reach(from.instance.node, node);
    if (!server?.partitions.holds(partition)) return undefined;
    return this.running.find((disk) => disk.server === server);
  }

  #callsOf(disk: Disk, server: Server): OwnOptions {
    const { files } = disk;
    const { copyMs, opensMs = [10], syncMs = 100, saveMs = 10 } = this.#options;
    const ownOf = (all: readonly number[]): number => all[this.disks.indexOf(disk) % all.length]!;
    const work = async (ms: number): Promise<void> => {
      await this.time.pause(ms);
      if (disk.server !== server) throw new Error('the process has ended');
    };
    const diskOf = (holder: ServiceInstance, partition: number): Disk => {
      const other = this.#holding(server, holder, partition);
      if (other === undefined) throw new Error('ECONNREFUSED');
      return other;
    };
    const store = (target: Disk, partition: number, records: Set<number>): void => {
      const file = target.files.get(partition);
      if (target.fault?.startsWith('full') && !file?.isSupersetOf(records))
        throw new Error('ENOSPC');
      target.files.set(partition, records.union(file ?? records));
    };
    return {
      id: 'log',
      stored: [...files.keys()],
      note: disk.text,
      ...(this.startEmpty && { startEmpty: this.startEmpty }),
      saveNote: async (text) => {
        await work(disk.fault === 'slow' ? 4_000 : saveMs);
        if (disk.fault === 'full') throw new Error('ENOSPC');
        [disk.text, disk.note] = [text, parseNote('note', text)];
        if (disk.note.cluster) this.clusters.add(disk.note.cluster);
      },
      acquire: async (partition, { from, origin }) => {
        if (!files.has(partition)) {
          if (origin === 'stored') throw new Error('ENOENT');
          const isNoted = disk.note?.rows.get(partition)?.copy === 'whole';
          if (isNoted) this.trustedHalves.push(`${disk.name} ${partition}`);
        }
        store(disk, partition, new Set());
        const records = from.flatMap((one) => [...diskOf(one, partition).files.get(partition)!]);
        await work(from.length > 0 ? copyMs : ownOf(opensMs));
        if (!this.#options.isCopyBuffered) for (const holder of from) diskOf(holder, partition);
        store(disk, partition, new Set(records));
      },
      sync: async (partition, { to }) => {
        const records = new Set(files.get(partition));
        await work(ownOf([syncMs].flat()));
        for (const holder of to) store(diskOf(holder, partition), partition, records);
      },
      release: (partition) => files.delete(partition),
    };
  }
}
