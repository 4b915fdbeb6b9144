/** Logs the member events of one simulated node. The log keeps the latest events, and counts all events. */

import { Listeners } from './listeners.ts';
import type { SimulatedEvent, SimulatedEventKind } from './member-event.ts';

/** Receives the member events of the simulated nodes. */
export type SimulatedEventListener = (event: SimulatedEvent) => void;

export class SimulatedEventLog {
  readonly #keptMax: number;
  #kept: SimulatedEvent[] = [];
  readonly #counts = new Map<SimulatedEventKind, number>();
  readonly #listeners = new Listeners<SimulatedEvent>();

  /** `keptMax` is the maximum number of events to keep. An event that is dropped from the log is still counted. */
  constructor(keptMax: number) {
    this.#keptMax = keptMax;
  }

  add(event: SimulatedEvent): void {
    this.#counts.set(event.kind, this.count(event.kind) + 1);
    if (this.#keptMax > 0) {
      this.#kept.push(event);
      // Trim the list only when it reaches twice `keptMax`, so that the average cost per event is constant.
      if (this.#kept.length >= 2 * this.#keptMax) this.#kept = this.#kept.slice(-this.#keptMax);
    }
    this.#listeners.notify(event);
  }

  /** The latest events, oldest first. */
  get kept(): readonly SimulatedEvent[] {
    return this.#kept.slice(-this.#keptMax);
  }

  count(kind: SimulatedEventKind): number {
    return this.#counts.get(kind) ?? 0;
  }

  /** Calls `listener` with every future event. Returns a function that unsubscribes. */
  listen(listener: SimulatedEventListener): () => void {
    return this.#listeners.listen(listener);
  }
}
