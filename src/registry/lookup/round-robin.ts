/** The counters of the strategy `round-robin`. Each combination of service and filters has its own counter. */

import { randomInteger } from '../../model/random.ts';
import type { Random } from '../../model/random.ts';
import { nameKey } from '../../model/service.ts';
import type { Selection } from './selection.ts';

/** Maximum number of counters. When the limit is exceeded, the least recently used counter is dropped. */
export const roundRobinCountersMax = 1_024;

export class RoundRobin {
  readonly #counters = new Map<string, number>();

  /** Returns 0, 1, 2 … for successive calls with the same service and selection. */
  next(service: string, { tags, zone, hasPort, healthy }: Selection, random: Random): number {
    const key = JSON.stringify([nameKey(service), healthy, zone, hasPort, ...tags]);
    // A counter might be dropped before each of its uses. If it then began at 0, one instance would get all calls.
    const isFull = this.#counters.size >= roundRobinCountersMax;
    const count = this.#counters.get(key) ?? (isFull ? randomInteger(random, 2 ** 30) : 0);
    // Move the key to the end of the map, so that the first key is the least recently used.
    this.#counters.delete(key);
    this.#counters.set(key, count + 1);
    if (this.#counters.size > roundRobinCountersMax) this.#forgetFirst();
    return count;
  }

  #forgetFirst(): void {
    const [first] = this.#counters.keys();
    if (first !== undefined) this.#counters.delete(first);
  }
}
