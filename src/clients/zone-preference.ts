/**
 * Keeps requests in a preferred zone while enough of the zone's instances are healthy. As more instances become
 * unhealthy, more requests go to other zones. Envoy's overprovisioning factor works the same way.
 */

import { isObject } from '../model/is-object.ts';
import { optionError } from '../model/option-error.ts';
import { checked, integer, parseOptions } from '../model/option-table.ts';
import type { OptionTable } from '../model/option-table.ts';
import type { Random } from '../model/random.ts';
import type { Registry, ServiceInstance } from '../registry/api.ts';
import type { ServiceName } from './service-host.ts';

/** How long the computed share of healthy instances is cached. */
const countedMs = 1_000;

export interface ZonePreferenceOptions {
  /** The zone that is preferred. */
  readonly zone: string;
  /**
   * The capacity of the zone's instances, as a percentage of their normal load. With the default of 140, about 71 per
   * cent of the instances can carry the whole load. If fewer instances are healthy, some requests go to other zones.
   */
  readonly overprovisioningFactor?: number;
}

export type ResolvedZonePreference = Required<ZonePreferenceOptions>;

const remedy = "Give the name of a zone, or { zone: 'a' }.";

const zonePreferenceOptions = {
  zone: { parse: checked<string>(isZone, remedy) },
  overprovisioningFactor: integer(140, { min: 100 }),
} satisfies OptionTable<ZonePreferenceOptions>;

function isZone(zone: unknown): boolean {
  return typeof zone === 'string' && zone !== '';
}

export function parseZonePreference(option: string, given: unknown): ResolvedZonePreference {
  const options = isObject(given) ? given : { zone: given };
  if (!isZone(options['zone'])) throw optionError(option, given, remedy);
  return parseOptions(zonePreferenceOptions, options, option);
}

/** Returns the total number of a service's instances in a zone, healthy or not. */
export function countInZone(
  registry: Pick<Registry, 'resolve'>,
  { service, tag }: ServiceName,
  zone: string,
): number {
  const options = { healthy: false, hasPort: true, zone, ...(tag !== undefined && { tag }) };
  return registry.resolve(service, options).length;
}

/** Provides the instance counts that decide how many requests stay in the zone. */
interface Census {
  /** The instances that may be used, in all zones. */
  usable(): readonly ServiceInstance[];
  /** The number of instances in a zone, healthy or not. */
  countAll(zone: string): number;
}

export class ZonePreference {
  readonly #census: Census;
  readonly #options: ResolvedZonePreference;
  readonly #now: () => number;
  readonly #random: Random;
  #countedAt = -Infinity;
  /** The share of requests that stay in the zone. */
  #share = 1;
  #isLeaving = false;

  constructor(options: ResolvedZonePreference, census: Census, now: () => number, random: Random) {
    this.#census = census;
    this.#options = options;
    this.#now = now;
    this.#random = random;
  }

  /** Decides at random whether the next request stays in the preferred zone. The odds depend on the zone's health. */
  observe(): void {
    if (this.#now() - this.#countedAt >= countedMs) {
      this.#countedAt = this.#now();
      const { zone, overprovisioningFactor } = this.#options;
      const healthy = this.#census.usable().filter((one) => one.zone === zone).length;
      const all = Math.max(healthy, this.#census.countAll(zone));
      this.#share = all === 0 ? 0 : ((healthy / all) * overprovisioningFactor) / 100;
    }
    this.#isLeaving = this.#share < 1 && this.#random() >= this.#share;
  }

  /**
   * Whether this instance is preferred for the next request. If `observe` has decided that the request stays in the
   * zone, the instances in the zone are preferred. Otherwise the instances outside the zone are preferred.
   */
  isPreferred({ zone }: ServiceInstance): boolean {
    return (zone === this.#options.zone) !== this.#isLeaving;
  }
}
