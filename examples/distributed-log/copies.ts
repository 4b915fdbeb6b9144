/** Tracks which records each peer has. A server acknowledges a record once enough peers have a copy. */

import { Bell } from './bell.ts';
import type { Offsets, Place } from './record.ts';

/** The maximum number of peers whose offsets are kept. */
const reportsMax = 1_000;

export class Copies {
  /** Rings when a peer reports its offsets, joins or leaves. */
  readonly changed = new Bell();
  readonly #reports = new Map<string, Offsets>();
  /** The origins of the current peers. Only their copies count. */
  readonly #present = new Set<string>();

  get peers(): number {
    return this.#present.size;
  }

  join(origin: string): void {
    this.#present.add(origin);
    this.changed.ring();
  }

  leave(origin: string): void {
    this.#present.delete(origin);
    this.#reports.delete(origin);
    this.changed.ring();
  }

  /** Stores the offsets that a peer reported. A report may arrive before the registry lists the peer. */
  report(server: string, offsets: Offsets): void {
    if (!this.#reports.has(server) && this.#reports.size >= reportsMax) return;
    this.#reports.set(server, offsets);
    this.changed.ring();
  }

  /** Counts the peers that have this record. */
  count({ origin, offset }: Place): number {
    let count = 0;
    for (const server of this.#present) {
      if ((this.#reports.get(server)?.get(origin) ?? 0) > offset) count += 1;
    }
    return count;
  }

  /** Resolves to true once `copies` peers have the record, or to false after `timeoutMs`. */
  reach(place: Place, copies: number, timeoutMs: number): Promise<boolean> {
    return this.changed.until(() => this.count(place) >= copies, timeoutMs);
  }
}
