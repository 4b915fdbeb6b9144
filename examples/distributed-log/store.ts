/** Stores a server's own log, and its copies of all other logs, as files in one folder. */

import { randomBytes } from 'node:crypto';
import { mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';

import { Bell } from './bell.ts';
import { OriginLog } from './origin-log.ts';
import { isOrigin, parseRecords } from './record.ts';
import type { LogRecord, NewRecord, Offsets, Place } from './record.ts';

const suffix = '.log';
const pageBytes = 256 * 1024;

/** The maximum number of logs in a store. Each start of each server adds one log. */
const originsMax = 10_000;

export class Store {
  /** The origin of the records that producers send to this server. */
  readonly origin: string;
  /** Rings when records were stored. */
  readonly stored = new Bell();
  readonly #directory: string;
  readonly #logs = new Map<string, OriginLog>();
  /** The location of each record, by producer and sequence number. For duplicates, `isBefore` picks the location. */
  readonly #places = new Map<string, Map<number, Place>>();
  /** The last sequence number of each producer in this server's own log. */
  readonly #last = new Map<string, number>();
  #records = 0;
  #doubles = 0;

  constructor(directory: string, name: string) {
    mkdirSync(directory, { recursive: true });
    this.#directory = directory;
    this.origin = `${name}.${randomBytes(6).toString('hex')}`;
    if (!isOrigin(this.origin)) {
      throw new Error(`a server's name has letters a-z, digits and hyphens, not ${name}`);
    }
    for (const file of readdirSync(directory)) {
      const origin = file.slice(0, -suffix.length);
      if (file.endsWith(suffix) && isOrigin(origin)) this.#open(origin);
    }
  }

  /** The number of distinct records. */
  get records(): number {
    return this.#records;
  }

  /** The number of duplicates, which `all` omits. A duplicate arises when a producer retries on another server. */
  get doubles(): number {
    return this.#doubles;
  }

  /** How many records of each origin this store has. */
  get offsets(): Offsets {
    return new Map([...this.#logs].map(([origin, { length }]) => [origin, length]));
  }

  /** Whether this store has the record. */
  has({ origin, offset }: Place): boolean {
    return offset < (this.#logs.get(origin)?.length ?? 0);
  }

  /**
   * Appends a producer's record to this server's own log, and returns its location. For a duplicate, returns the
   * existing location. Returns `undefined` if the log already has a later record of this producer, because appending
   * would break the order.
   */
  append(record: NewRecord): Place | undefined {
    const known = this.#places.get(record.producer)?.get(record.sequence);
    if (known !== undefined) return known;
    if (record.sequence < (this.#last.get(record.producer) ?? 0)) return undefined;
    const place = { origin: this.origin, offset: this.#logs.get(this.origin)?.length ?? 0 };
    this.#add(this.#open(this.origin), [{ ...place, ...record }]);
    this.#last.set(record.producer, record.sequence);
    return place;
  }

  /**
   * Stores records from a peer, and returns how many were new. Skips records that are already stored or that would
   * leave a gap.
   */
  take(records: readonly LogRecord[]): number {
    const fresh = new Map<string, LogRecord[]>();
    for (const record of records) {
      if (record.origin === this.origin) continue;
      const next = fresh.get(record.origin) ?? [];
      fresh.set(record.origin, next);
      const length = this.#logs.get(record.origin)?.length ?? 0;
      if (record.offset === length + next.length) next.push(record);
    }
    let taken = 0;
    for (const [origin, next] of fresh) {
      if (next.length === 0) continue;
      if (!this.#logs.has(origin) && this.#logs.size >= originsMax) continue;
      this.#add(this.#open(origin), next);
      taken += next.length;
    }
    return taken;
  }

  /** Returns one page of lines from the log of an origin, starting at offset `from`. */
  read(origin: string, from: number, bytesMax = pageBytes): Buffer {
    return this.#logs.get(origin)?.read(from, bytesMax) ?? Buffer.alloc(0);
  }

  /** Yields each distinct record once, in pages, sorted by offset within each origin. */
  *all(): Generator<readonly LogRecord[]> {
    for (const [origin, log] of this.#logs) {
      for (let from = 0; from < log.length;) {
        const page = parseRecords(this.read(origin, from).toString());
        from += page.length;
        yield page.filter((record) => this.#isFirst(record));
      }
    }
  }

  #open(origin: string): OriginLog {
    const open = this.#logs.get(origin);
    if (open !== undefined) return open;
    const path = join(this.#directory, `${origin}${suffix}`);
    const log = new OriginLog(path, origin, (record) => this.#index(record));
    this.#logs.set(origin, log);
    return log;
  }

  #add(log: OriginLog, records: readonly LogRecord[]): void {
    log.append(records);
    for (const record of records) this.#index(record);
    this.stored.ring();
  }

  #index({ producer, sequence, origin, offset }: LogRecord): void {
    const places = this.#places.get(producer) ?? new Map<number, Place>();
    this.#places.set(producer, places);
    const other = places.get(sequence);
    if (other === undefined) this.#records += 1;
    else this.#doubles += 1;
    const place = { origin, offset };
    if (other === undefined || isBefore(place, other)) places.set(sequence, place);
  }

  #isFirst({ producer, sequence, origin, offset }: LogRecord): boolean {
    const place = this.#places.get(producer)?.get(sequence);
    return place?.origin === origin && place.offset === offset;
  }
}

// The order is arbitrary, but must be the same on all servers.
function isBefore(one: Place, other: Place): boolean {
  return one.origin === other.origin ? one.offset < other.offset : one.origin < other.origin;
}
