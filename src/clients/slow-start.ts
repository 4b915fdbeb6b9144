/**
 * Gradually increases the share of requests that a new instance gets, like Envoy's slow start. A new server is slow
 * until its caches, connections and code are warm.
 */

import { checked, duration, integer } from '../model/option-table.ts';
import type { OptionTable } from '../model/option-table.ts';
import type { Random } from '../model/random.ts';
import type { ServiceInstance } from '../registry/api.ts';

export interface SlowStartOptions {
  /** How long an instance counts as new, in milliseconds. Default 30,000. */
  readonly slowStartWindowMs?: number;
  /**
   * Controls how fast a new instance's share of requests grows. With a value above 1, the share grows fastest at the
   * start of `slowStartWindowMs`. With a value below 1, it grows fastest at the end. Default 1, which is linear.
   */
  readonly aggression?: number;
  /** The minimum load of a new instance, as a percentage of the instance's normal load. Default 10. */
  readonly minWeightPercent?: number;
}

export type ResolvedSlowStart = Required<SlowStartOptions>;

export const slowStartOptions = {
  slowStartWindowMs: duration(30_000, { min: 1 }),
  aggression: {
    initial: 1,
    parse: checked<number>(
      (value) => Number.isFinite(value) && Number(value) > 0,
      'Give a number above 0.',
    ),
  },
  minWeightPercent: integer(10, { min: 0 }),
} satisfies OptionTable<SlowStartOptions>;

/** Records when the client first saw each service instance. Each client has one `SlowStart` per host name. */
export class SlowStart {
  readonly #options: ResolvedSlowStart;
  readonly #now: () => number;
  readonly #random: Random;
  #since = new Map<string, number>();

  constructor(options: ResolvedSlowStart, now: () => number, random: Random) {
    this.#options = options;
    this.#now = now;
    this.#random = random;
  }

  /** Updates the list of known service instances. Called before an instance is chosen for a request. */
  observe(instances: readonly ServiceInstance[]): void {
    // If one instance replaces another, the count stays the same. `isHeldBack` detects that case later.
    if (instances.length !== this.#since.size) this.#note(instances);
  }

  /** Decides at random whether a request skips this instance. Newer instances are skipped more often. */
  isHeldBack(instance: ServiceInstance, instances: readonly ServiceInstance[]): boolean {
    if (!this.#since.has(keyOf(instance))) this.#note(instances);
    const since = this.#since.get(keyOf(instance)) ?? this.#now();
    const { slowStartWindowMs, aggression, minWeightPercent } = this.#options;
    const age = (this.#now() - since) / slowStartWindowMs;
    return age < 1 && this.#random() >= Math.max(minWeightPercent / 100, age ** (1 / aggression));
  }

  /** Records new instances, and forgets removed ones. A removed instance that comes back counts as new again. */
  #note(instances: readonly ServiceInstance[]): void {
    const now = this.#now();
    // Instances that exist when the client starts do not count as new.
    const fallback = this.#since.size === 0 ? -Infinity : now;
    const since = this.#since;
    this.#since = new Map(
      instances.map((one) => [keyOf(one), since.get(keyOf(one)) ?? fallback] as const),
    );
  }
}

/** An instance's map key. It includes the epoch, so that a restarted process counts as a new instance. */
function keyOf({ node, id, epoch }: ServiceInstance): string {
  return `${node} ${id} ${epoch}`;
}
