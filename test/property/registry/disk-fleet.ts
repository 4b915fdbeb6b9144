/** Servers that keep partitions on disks, and write and read them as the manual says. */

import type { ServiceInstance } from '../../../src/registry/api.ts';
import type { OwnOptions } from '../../../src/registry/partitions/api.ts';
import { parseNote } from '../../../src/registry/partitions/disk-note.ts';
import { Server, Time } from '../../unit/registry/partitions/world.ts';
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
  /** Whether the senders leave out the list of nodes that `quorumOf` takes. */
  readonly omitsAsked?: boolean;
}

export interface Disk {
  /** The name of the server that uses it, or has used it last. */
  name: string;
  server?: Server | undefined;
  starts: number;
  note?: string;
  /** The records of each partition. */
  readonly files: Map<number, Set<number>>;
}

export function isInMaintenance({ instance }: Server): boolean {
  return instance.mode === 'maintenance';
}

function copyCountOf(note: string | undefined): number {
  return note === undefined ? 0 : parseNote('note', note).groups.size;
}

export class DiskFleet {
  readonly time = new Time();
  readonly network: LaggingNetwork;
  readonly disks: Disk[] = [];
  /** The files that were being copied while the note said that they were whole. */
  readonly trustedHalves: string[] = [];
  /** When a server last finished a copy, or began or ceased to hold a partition. */
  changedAt = 0;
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
    const disk = { name: `n${this.disks.length}`, starts: 0, files: new Map() };
    this.disks.push(disk);
    if (isBehindCut) this.network.putBehindCut(disk.name);
    await this.start(disk);
  }

  async start(disk: Disk): Promise<void> {
    const { count, copies, lagsMs } = this.#options;
    const server = new Server(this.time, disk.name, { count, copies });
    disk.server = server;
    disk.starts += 1;
    server.change({ epoch: (this.#serial += 1) });
    this.network.join(server, lagsMs[this.disks.indexOf(disk) % lagsMs.length]!);
    server.partitions.holders$.subscribe(() => (this.changedAt = this.time.now()));
    server.partitions.transition$.subscribe(({ from }) => {
      if (from === 'handing-over') this.changedAt = this.time.now();
    });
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
    const { answering, quorum } = this.#ask(through, partition);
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
    const needed = Math.max(quorum, through.partitions.holdersOfPartition(partition).length - 1);
    if (answering.length < needed) return undefined;
    const lacking = (record: number) =>
      answering.filter(({ files }) => !files.get(partition)!.has(record));
    return records.filter((record) => lacking(record).length >= needed);
  }

  #ask(through: Server, partition: number) {
    const holders = through.partitions.holdersOfPartition(partition);
    const answering = holders.flatMap((holder) => this.#holding(through, holder, partition) ?? []);
    const asked = this.#options.omitsAsked ? [] : holders.map(({ node }) => node);
    const quorums = answering.map(({ server }) => server.partitions.quorumOf(partition, asked));
    return { answering, quorum: Math.max(2, ...quorums) };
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
    const fileOf = (holder: ServiceInstance, partition: number): Set<number> => {
      const file = this.#holding(server, holder, partition)?.files.get(partition);
      if (file === undefined) throw new Error('ECONNREFUSED');
      return file;
    };
    return {
      id: 'log',
      stored: [...files.keys()],
      note: disk.note,
      saveNote: async (text) => {
        await work(saveMs);
        if (copyCountOf(text) > copyCountOf(disk.note)) this.changedAt = this.time.now();
        disk.note = text;
      },
      acquire: async (partition, { from }) => {
        const isNoted = disk.note && parseNote('note', disk.note).groups.has(partition);
        if (isNoted && !files.has(partition)) this.trustedHalves.push(`${disk.name} ${partition}`);
        const file = files.get(partition) ?? new Set();
        files.set(partition, file);
        const records = from.flatMap((holder) => [...fileOf(holder, partition)]);
        await work(from.length > 0 ? copyMs : ownOf(opensMs));
        if (!this.#options.isCopyBuffered) for (const holder of from) fileOf(holder, partition);
        for (const record of records) file.add(record);
        this.changedAt = this.time.now();
      },
      sync: async (partition, { to }) => {
        const records = [...(files.get(partition) ?? [])];
        await work(ownOf([syncMs].flat()));
        for (const holder of to) {
          const file = fileOf(holder, partition);
          for (const record of records) file.add(record);
        }
      },
      release: (partition) => files.delete(partition),
    };
  }
}
