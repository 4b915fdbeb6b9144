/** Coalesces user events as Serf does. For each event name, keeps only the events with the highest Lamport time. */

import type { LamportTime } from '../model/members/lamport.ts';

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
    const buffered = this.#latest.get(event.name);
    const time = buffered?.[0]?.time ?? -1;
    if (event.time < time) return true;
    if (buffered !== undefined && event.time === time) {
      buffered.push(event);
      this.#size += 1;
      return true;
    }
    this.#latest.set(event.name, [event]);
    this.#size += 1 - (buffered?.length ?? 0);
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
