/**
 * Keeps requests in one zone while it has enough healthy instances, and sends a growing share to the others
 * when it has not, as Envoy does with its overprovisioning factor.
 */

import { refuseUnknown } from '../model/known-options.ts';
import { optionError } from '../model/option-error.ts';
import type { Random } from '../model/random.ts';
import type { Registry, ServiceInstance } from '../registry/api.ts';
import { atLeast } from './at-least.ts';
import type { ServiceName } from './service-host.ts';

/** How long the share of healthy instances is used before it is counted again. */
const countedMs = 1_000;

export interface ZonePreferenceOptions {
  /** The zone that is preferred. */
  readonly zone: string;
  /**
   * How much more than their share of the load the instances of the zone can carry, in per cent. With the
   * default of 140, requests leave the zone when less than 71 per cent of its instances are healthy.
   */
  readonly overprovisioningFactor?: number;
}

export type ResolvedZonePreference = Required<ZonePreferenceOptions>;

/**
 * Checks the option `preferZone`, and fills in the default; `undefined` if it is not given.
 *
 * @throws FolkmootError `ERR_OPTION` for a value that is not valid, and for an unknown option.
 */
export function resolveZonePreference(
  given: string | ZonePreferenceOptions | undefined,
): ResolvedZonePreference | undefined {
  if (given === undefined) return undefined;
  const options = typeof given === 'string' ? { zone: given } : given;
  if (typeof options !== 'object' || typeof options?.zone !== 'string' || options.zone === '') {
    throw optionError('preferZone', given, "Give the name of a zone, or { zone: 'a' }.");
  }
  refuseUnknown('preferZone', options, ['zone', 'overprovisioningFactor']);
  const { zone, overprovisioningFactor = 140 } = options;
  const name = 'preferZone.overprovisioningFactor';
  return { zone, overprovisioningFactor: atLeast(100, name, overprovisioningFactor) };
}

/** Counts the instances of a service in a zone, in any state. */
export function countInZone(
  registry: Pick<Registry, 'resolve'>,
  { service, tag }: ServiceName,
  zone: string,
): number {
  const options = { healthy: false, hasPort: true, zone, ...(tag !== undefined && { tag }) };
  return registry.resolve(service, options).length;
}

export class ZonePreference {
  readonly #options: ResolvedZonePreference;
  readonly #now: () => number;
  readonly #random: Random;
  #countedAt = -Infinity;
  /** The share of requests that stay in the zone. */
  #share = 1;
  #isLeaving = false;

  constructor(options: ResolvedZonePreference, now: () => number, random: Random) {
    this.#options = options;
    this.#now = now;
    this.#random = random;
  }

  /**
   * Decides whether the next request stays in the zone.
   *
   * @param usable The instances that may be used, in all zones.
   * @param countAll Counts all instances of a zone, in any state.
   */
  observe(usable: () => readonly ServiceInstance[], countAll: (zone: string) => number): void {
    if (this.#now() - this.#countedAt >= countedMs) {
      this.#countedAt = this.#now();
      const { zone, overprovisioningFactor } = this.#options;
      const healthy = usable().filter((one) => one.zone === zone).length;
      const all = Math.max(healthy, countAll(zone));
      this.#share = all === 0 ? 0 : ((healthy / all) * overprovisioningFactor) / 100;
    }
    this.#isLeaving = this.#share < 1 && this.#random() >= this.#share;
  }

  /** Whether the next request should go to this instance, as far as its zone matters. */
  isPreferred({ zone }: ServiceInstance): boolean {
    return (zone === this.#options.zone) !== this.#isLeaving;
  }
}
