/** The counters of the strategy `round-robin`. Each combination of service and filters has its own counter. */

import { BoundedMap } from '../../model/bounded-map.ts';
import { randomInteger } from '../../model/random.ts';
import type { Random } from '../../model/random.ts';
import { nameKey } from '../../model/service.ts';
import type { Selection } from './selection.ts';

/** Maximum number of counters. When the limit is exceeded, the least recently used counter is dropped. */
export const roundRobinCountersMax = 1_024;

export class RoundRobin {
  readonly #counters = new BoundedMap<string, number>(roundRobinCountersMax);

  /** Returns 0, 1, 2 … for successive calls with the same service and selection. */
  next(service: string, { tags, zone, hasPort, healthy }: Selection, random: Random): number {
    const key = JSON.stringify([nameKey(service), healthy, zone, hasPort, ...tags]);
    // A counter might be dropped before each of its uses. If it then began at 0, one instance would get all calls.
    const isFull = this.#counters.size >= roundRobinCountersMax;
    const count = this.#counters.get(key) ?? (isFull ? randomInteger(random, 2 ** 30) : 0);
    this.#counters.set(key, count + 1);
    return count;
  }
}
