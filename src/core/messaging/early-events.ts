/**
 * Keeps the events that a node emits before it has met another node. Its event clock can then be far behind that of its
 * cluster, whose members would drop the events as too old. So the events get their final Lamport times when they are sent.
 */

import type { LamportTime } from '../../model/lamport.ts';
import type { UserEventMessage } from '../../model/serf-message.ts';

export class EarlyEvents {
  readonly #slots: number;
  /** The latest events, as many as the event window holds. */
  #events: UserEventMessage[] = [];
  #unsent = 0;
  #keptUntil = Infinity;

  constructor(slots: number) {
    this.#slots = slots;
  }

  /** The number of Lamport times that unsent events have taken from the clock. */
  get unsent(): number {
    return this.#unsent;
  }

  add(event: UserEventMessage): void {
    this.#unsent += 1;
    if (this.#events.push(event) > this.#slots) this.#events.shift();
  }

  /** Returns the unsent events, renumbered from `first`. Those that were not kept leave a gap, which members notice. */
  take(first: LamportTime): readonly UserEventMessage[] {
    const end = first + this.#unsent;
    const events = this.#unsent === 0 ? [] : this.#events.slice(-this.#unsent);
    this.#unsent = 0;
    return events.map((event, index) => ({ ...event, time: end - events.length + index }));
  }

  /** Sets the time until which {@link takeAgain} returns the events. */
  keepUntil(at: number): void {
    this.#keptUntil = at;
  }

  /** Returns the sent events once more, renumbered from `first`, and forgets them. */
  takeAgain(first: LamportTime, now: number): readonly UserEventMessage[] {
    if (this.#unsent > 0) return [];
    const events = this.#events.splice(0);
    if (now > this.#keptUntil) return [];
    return events.map((event, index) => ({ ...event, time: first + index }));
  }
}
