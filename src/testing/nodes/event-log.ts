/** Logs the member events of one simulated node. The log keeps the latest events, and counts all events. */

import { Listeners } from './listeners.ts';
import type { SimulatedEvent, SimulatedEventKind } from './member-event.ts';

/** Receives the member events of the simulated nodes. */
export type SimulatedEventListener = (event: SimulatedEvent) => void;

export class SimulatedEventLog {
  readonly #capacity: number;
  #recent: SimulatedEvent[] = [];
  readonly #counts = new Map<SimulatedEventKind, number>();
  readonly #listeners = new Listeners<SimulatedEvent>();

  /** `capacity` is the maximum number of events to keep. An event that is dropped from the log is still counted. */
  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  add(event: SimulatedEvent): void {
    this.#counts.set(event.kind, this.count(event.kind) + 1);
    if (this.#capacity > 0) {
      this.#recent.push(event);
      // Trim the list only when it reaches twice `capacity`, so that the average cost per event is constant.
      if (this.#recent.length >= 2 * this.#capacity)
        this.#recent = this.#recent.slice(-this.#capacity);
    }
    this.#listeners.notify(event);
  }

  /** The latest events, oldest first. */
  get recent(): readonly SimulatedEvent[] {
    return this.#recent.slice(-this.#capacity);
  }

  count(kind: SimulatedEventKind): number {
    return this.#counts.get(kind) ?? 0;
  }

  /** Calls `listener` with every future event. Returns a function that unsubscribes. */
  listen(listener: SimulatedEventListener): () => void {
    return this.#listeners.listen(listener);
  }
}
