/** Who else has which records, as the others say when they ask for more: what an acknowledgement rests on. */

import { Bell } from './bell.ts';
import type { Offsets, Place } from './record.ts';

/** Servers whose word is kept. */
const reportsMax = 1_000;

export class Copies {
  /** Rings when somebody has more than before, or somebody came or went. */
  readonly changed = new Bell();
  readonly #reports = new Map<string, Offsets>();
  /** The origins of the other servers that are there now: only these count. */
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

  /** What the server with this origin said that it has. It may be here before the registry names it. */
  report(server: string, offsets: Offsets): void {
    if (!this.#reports.has(server) && this.#reports.size >= reportsMax) return;
    this.#reports.set(server, offsets);
    this.changed.ring();
  }

  /** On how many of the other servers a record is. */
  count({ origin, offset }: Place): number {
    let count = 0;
    for (const server of this.#present) {
      if ((this.#reports.get(server)?.get(origin) ?? 0) > offset) count += 1;
    }
    return count;
  }

  /** Whether a record is on so many of the other servers before `timeoutMs` are over. */
  reach(place: Place, copies: number, timeoutMs: number): Promise<boolean> {
    return this.changed.until(() => this.count(place) >= copies, timeoutMs);
  }
}
