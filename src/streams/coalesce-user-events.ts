/** Coalesces user events as Serf does. For each event name, keeps only the events with the highest Lamport time. */

import type { LamportTime } from '../model/lamport.ts';

/** The fields that `coalesceEvents` needs in an event. Both raw and decoded events have them. */
export interface Coalescable {
  readonly name: string;
  readonly time: LamportTime;
  /** Whether the sender allows a newer event of the same name to replace this one. */
  readonly coalesce: boolean;
}

export class EventCoalescer<T extends Coalescable> {
  #latest = new Map<string, T[]>();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  hold(event: T): boolean {
    if (!event.coalesce) return false;
    const held = this.#latest.get(event.name);
    const time = held?.[0]?.time ?? -1;
    if (event.time < time) return true;
    if (held !== undefined && event.time === time) {
      held.push(event);
      this.#size += 1;
      return true;
    }
    this.#latest.set(event.name, [event]);
    this.#size += 1 - (held?.length ?? 0);
    return true;
  }

  /** Returns the buffered events, sorted by Lamport time. Events with equal times keep their order of arrival. */
  flush(): readonly T[] {
    const events = [...this.#latest.values()].flat().sort((a, b) => a.time - b.time);
    this.#latest = new Map();
    this.#size = 0;
    return events;
  }
}
