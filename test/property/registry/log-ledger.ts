/** The clients of the simulated log: they write and read, and note the first promise that the log breaks. */

import type { Partitions } from '../../../src/registry/index.ts';
import type { SimulatedDisk } from '../../support/example-logs/simulated-disk.ts';

const url = (key: string): string => `http://localhost/records?key=${key}`;
const answerMsMax = 2_000;

export class Ledger {
  /** The ids of the confirmed records by key. */
  readonly confirmed = new Map<string, { readonly partition: number; readonly ids: Set<string> }>();
  finding: string | undefined;
  isOpen = true;
  /** Set while all other servers are sound. Their clients must then notice nothing. */
  onlyFault: { readonly node: string; readonly kind: string } | undefined;
  readonly #disks: ReadonlyMap<string, SimulatedDisk>;
  /** For each record, those of its key that were confirmed before it was sent. */
  readonly #earlier = new Map<string, readonly string[]>();

  constructor(disks: ReadonlyMap<string, SimulatedDisk>) {
    this.#disks = disks;
  }

  /** Writes through this server: now and then to any partition, and at once to a partition that the server has copied. */
  keepWriting(node: string, partitions: Partitions): void {
    const keys: string[] = [];
    for (let index = 0, found = 0; found < partitions.count; index += 1) {
      const partition = partitions.partitionOf(`k${index}`);
      if (keys[partition] === undefined) found += 1;
      keys[partition] ??= `k${index}`;
    }
    const write = (partition: number) => this.#use(node, keys[partition] ?? '', partition);
    const writeLater = (): void => {
      const partition = Math.floor(Math.random() * keys.length);
      setTimeout(() => void write(partition).then(writeLater), 4_000 * Math.random());
    };
    writeLater();
    partitions.transition$.subscribe(({ partition, to }) => {
      if (to === 'acquiring') void write(partition);
    });
  }

  /** Checks that each confirmed record is on a disk, other than that of `stopping`. */
  audit(stopping?: string): void {
    const disks = [...this.#disks].flatMap(([name, disk]) => (name === stopping ? [] : disk));
    for (const { partition, ids } of this.confirmed.values()) {
      const lost = [...ids].filter((id) => !disks.some((disk) => disk.has(partition, id)));
      const but = stopping === undefined ? '' : ` but that of ${stopping}, which may stop`;
      if (lost.length > 0)
        this.finding ??= `confirmed records are on no disk${but}: ${lost.join(', ')}`;
    }
  }

  /** Reads a key through the server that runs this call. */
  async faultOfRead(key: string): Promise<string | undefined> {
    const expected = this.#idsOf(key);
    const response = await fetch(url(key));
    if (!response.ok) return `a read of ${key} fails: ${await response.text()}`;
    const ids = ((await response.json()) as { id: string }[]).map(({ id }) => id);
    const missed = expected.filter((id) => !ids.includes(id));
    if (missed.length > 0) return `a read of ${key} misses confirmed records: ${missed.join(', ')}`;
    const early = ids.find((id, at) => this.#earlier.get(id)?.some((one) => ids.includes(one, at)));
    return early && `${early} is out of order in ${ids.join(', ')}`;
  }

  async #use(node: string, key: string, partition: number): Promise<void> {
    if (!this.isOpen) return;
    const fault = this.onlyFault;
    const complain = (text: string | undefined): void => {
      if (text === undefined || fault === undefined || fault !== this.onlyFault) return;
      if (fault.node !== node)
        this.finding ??= `${fault.kind} of ${fault.node}: on ${node}, ${text}`;
    };
    const timer = setTimeout(complain, answerMsMax, `a write and a read of ${key} take over 2 s`);
    try {
      await this.#write(key, partition);
      if (fault !== undefined) complain(await this.faultOfRead(key));
    } catch (error) {
      // A record that is not confirmed may be lost.
      complain(String(error));
    }
    clearTimeout(timer);
  }

  async #write(key: string, partition: number): Promise<void> {
    const id = `r${this.#earlier.size}`;
    this.#earlier.set(id, this.#idsOf(key));
    const headers = { 'idempotency-key': id };
    const response = await fetch(url(key), { method: 'POST', headers, body: id });
    const text = await response.text();
    if (response.status !== 201) throw new Error(text);
    this.confirmed.set(key, { partition, ids: new Set(this.#idsOf(key)).add(id) });
    this.audit();
  }

  #idsOf(key: string): readonly string[] {
    return [...(this.confirmed.get(key)?.ids ?? [])];
  }
}
