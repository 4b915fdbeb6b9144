/** The member events that one simulated node has emitted. It keeps the latest events and counts all of them. */

import { Listeners } from './listeners.ts';
import type { SimulatedEvent, SimulatedEventKind } from './member-event.ts';

export type SimulatedEventListener = (event: SimulatedEvent) => void;

export class SimulatedEventLog {
  readonly #keptMax: number;
  #kept: SimulatedEvent[] = [];
  readonly #counts = new Map<SimulatedEventKind, number>();
  readonly #listeners = new Listeners<SimulatedEvent>();

  /** `keptMax`: how many events are kept. The counts include all events. */
  constructor(keptMax: number) {
    this.#keptMax = keptMax;
  }

  add(event: SimulatedEvent): void {
    this.#counts.set(event.kind, this.count(event.kind) + 1);
    if (this.#keptMax > 0) {
      this.#kept.push(event);
      // The list is shortened only when it has doubled, so that the average cost for each event is
      // constant.
      if (this.#kept.length >= 2 * this.#keptMax) this.#kept = this.#kept.slice(-this.#keptMax);
    }
    this.#listeners.notify(event);
  }

  /** The events kept, oldest first. */
  get kept(): readonly SimulatedEvent[] {
    return this.#kept.slice(-this.#keptMax);
  }

  /** The total number of events of this kind. */
  count(kind: SimulatedEventKind): number {
    return this.#counts.get(kind) ?? 0;
  }

  /** Calls `listener` with every future event. Returns a function that unsubscribes. */
  listen(listener: SimulatedEventListener): () => void {
    return this.#listeners.listen(listener);
  }
}
