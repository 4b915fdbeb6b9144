/** The counters of the strategy `round-robin`. Each combination of service and filters has its own counter. */

import { BoundedMap } from '../../utils/bounded-map.ts';
import { randomInteger } from '../../utils/random.ts';
import type { Random } from '../../utils/random.ts';
import { rendezvousHash } from '../../model/services/rendezvous-hash.ts';
import { nameKey } from '../../model/services/service.ts';
import type { InstanceKey } from '../view/instance-list.ts';
import { perList } from './per-list.ts';
import type { Levels } from './ranking.ts';
import type { Selection } from './selection.ts';

/** Maximum number of counters. When the limit is exceeded, the least recently used counter is dropped. */
export const roundRobinCountersMax = 1_024;

/** A caller can pass a new function each time, so the instances that `where` accepts stand for it. */
const hashOf = perList((accepted: Levels<InstanceKey>): number =>
  rendezvousHash(accepted.flat().flatMap(({ node, id }) => [node, id])),
);

export class RoundRobin {
  readonly #counters = new BoundedMap<string, number>(roundRobinCountersMax);

  /** Returns 0, 1, 2 … for successive calls with the same service and selection. */
  next(
    service: string,
    { tags, zone, hasPort, where, healthy }: Selection,
    fit: Levels<InstanceKey>,
    random: Random,
  ): number {
    const filters = JSON.stringify([nameKey(service), healthy, zone, hasPort, ...tags]);
    const key = where === undefined ? filters : `${filters} ${hashOf(fit)}`;
    // A counter might be new at each of its uses. If it then began at 0, one instance would get all calls.
    const mayBeBrief = where !== undefined || this.#counters.size >= roundRobinCountersMax;
    const count = this.#counters.get(key) ?? (mayBeBrief ? randomInteger(random, 2 ** 30) : 0);
    this.#counters.set(key, count + 1);
    return count;
  }
}
