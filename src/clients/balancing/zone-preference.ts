/**
 * Keeps requests in a preferred zone while enough of the zone's instances are healthy. As more instances become
 * unhealthy, more requests go to other zones. Envoy's overprovisioning factor works the same way.
 */

import { isObject } from '../../utils/is-object.ts';
import { optionError } from '../../options/option-error.ts';
import { checked, integer, parseOptions } from '../../options/option-table.ts';
import type { OptionTable } from '../../options/option-table.ts';
import type { InstanceRecord } from './instance-records.ts';

/** How long the number of instances in the zone is cached. */
const countedMs = 1_000;
/** A request pays for judging this many instances. In a larger zone, several requests share one count. */
const judgedPerRequest = 8;

type HealthTest = (record: InstanceRecord) => boolean;

/** Which zone a client prefers, and when requests begin to leave it. */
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

export class ZonePreference {
  /** Whether the current request prefers the instances in the zone. Otherwise it prefers those outside. */
  prefersZone = true;
  readonly zone: string;
  readonly #factor: number;
  readonly #countAll: (zone: string) => number;
  /** The candidates in the preferred zone. */
  #records: readonly InstanceRecord[] = [];
  #all = 0;
  #healthy: { readonly test: HealthTest; readonly count: number; usesLeft: number } | undefined;
  #countedAt = -Infinity;

  /** `countAll` returns the number of instances in a zone, healthy or not. */
  constructor(options: ResolvedZonePreference, countAll: (zone: string) => number) {
    this.zone = options.zone;
    this.#factor = options.overprovisioningFactor;
    this.#countAll = countAll;
  }

  set(records: readonly InstanceRecord[]): void {
    this.#records = records.filter(({ instance }) => instance.zone === this.zone);
    this.#countedAt = -Infinity;
  }

  /** Decides by the zone's health whether the next request stays in it. `drawn` is a number from 0 to 1. */
  draw(now: number, drawn: number, test: HealthTest): void {
    if (now - this.#countedAt >= countedMs) {
      this.#countedAt = now;
      this.#healthy = undefined;
      this.#all = Math.max(this.#records.length, this.#countAll(this.zone));
    }
    if (this.#healthy?.test !== test || this.#healthy.usesLeft <= 0) {
      const usesLeft = this.#records.length / judgedPerRequest;
      this.#healthy = { test, count: this.#records.filter(test).length, usesLeft };
    }
    this.#healthy.usesLeft -= 1;
    const { count } = this.#healthy;
    const share = count === 0 ? 0 : ((count / this.#all) * this.#factor) / 100;
    this.prefersZone = drawn < share;
  }
}
