/** The options of a registry, with their defaults and checks. */

import { narrowDefaults } from '../catalogue/narrow-part.ts';
import { catalogueDefaults } from '../catalogue/settings.ts';
import type { CatalogueLimits, NarrowLimits } from '../catalogue/settings.ts';
import { catalogueBounds } from '../model/catalogue-message.ts';
import type { FreezeOptions } from '../machines/freeze-machine.ts';
import { parseInteger } from '../model/parse-option.ts';
import { optionError, refuseUnknown } from '../node/option-values.ts';
import type { NumberRule } from '../model/parse-option.ts';
import { nameKey } from '../model/service.ts';
import { timerMsMax } from '../model/timer.ts';
import {
  instancesMax,
  isObject,
  parseServiceName,
  parseText,
  zoneBytesMax,
} from './service-values.ts';

/** The limits of the catalogue, and of the parts of one service record. */
export interface RegistryLimits extends CatalogueLimits {
  /** Bytes of the id of a service. */
  readonly serviceIdBytesMax: number;
  /** Bytes of all keys and values of its metadata. */
  readonly metaBytesMax: number;
  /** Its tags. */
  readonly tagsMax: number;
  /** Its checks. */
  readonly checksMax: number;
}

export interface RegistryOptions {
  /**
   * The zone of this node: the default for its services, and what the strategy `zone-first`
   * prefers. Default `''`.
   */
  readonly zone?: string;
  /** Bounds. More: docs/LIMITS.md#the-registry. */
  readonly limits?: Partial<RegistryLimits>;
  /**
   * The least number of instances that `resolve` gives, by service. More:
   * docs/REGISTRY.md#when-members-fail.
   */
  readonly minHealthy?: Readonly<Record<string, number>>;
  /**
   * The share of the members whose failure within `freezeWindowMs` freezes the registry, if they
   * are at least three. It then keeps the services of failed members. Default 0.3; 1 turns this
   * off.
   */
  readonly freezeShare?: number;
  /** The time within which failures are counted together. Default 10,000. */
  readonly freezeWindowMs?: number;
  /** The longest that a freeze can last. Default 60,000. */
  readonly freezeMsMax?: number;
}

export interface ResolvedRegistryOptions extends FreezeOptions {
  readonly zone: string;
  readonly limits: RegistryLimits;
  /** The limits that nodes of releases before 0.3.0 are taken to have. */
  readonly narrow: NarrowLimits;
  /** By {@link nameKey}. */
  readonly minHealthy: ReadonlyMap<string, number>;
}

/** The defaults of a registry's options. */
export const registryDefaults = Object.freeze({
  zone: '',
  limits: Object.freeze({
    ...catalogueDefaults,
    serviceIdBytesMax: 255,
    metaBytesMax: 4096,
    tagsMax: 4096,
    checksMax: 256,
  }) satisfies RegistryLimits,
  freezeShare: 0.3,
  freezeWindowMs: 10_000,
  freezeMsMax: 60_000,
});

const mebi = 1024 * 1024;

/** The valid ranges of the limits: what the wire format can carry, and what makes sense. */
export const registryLimitRules: Readonly<Record<keyof RegistryLimits, NumberRule>> = {
  bytesPerSecondMax: { min: 256, max: 64 * mebi },
  burstBytesMax: { min: 1_400, max: 256 * mebi },
  changeSetsPerSecondMax: { min: 1, max: 1_000 },
  changeSetsBurstMax: { min: 1, max: 10_000 },
  recordBytesMax: { min: 64, max: catalogueBounds.recordBytesMax },
  servicesPerNodeMax: { min: 1, max: catalogueBounds.servicesMax },
  nodeBytesMax: { min: 1_024, max: 4 * mebi },
  catalogueBytesMax: { min: 64 * 1024, max: 1_024 * mebi },
  tombstonesMax: { min: 1, max: catalogueBounds.tombstonesMax },
  tombstoneTimeoutMs: { min: 1_000, max: timerMsMax },
  serviceIdBytesMax: { min: 1, max: catalogueBounds.nameBytesMax },
  metaBytesMax: { min: 0, max: catalogueBounds.recordBytesMax },
  tagsMax: { min: 0, max: catalogueBounds.recordBytesMax },
  checksMax: { min: 0, max: catalogueBounds.recordItemsMax },
};

const optionNames = [
  'zone',
  'limits',
  'minHealthy',
  'freezeShare',
  'freezeWindowMs',
  'freezeMsMax',
] as const;

/** @throws FolkmootError `ERR_OPTION`. */
export function resolveRegistryOptions(options: RegistryOptions): ResolvedRegistryOptions {
  refuseUnknown('', options, optionNames);
  const { zone, freezeShare, freezeWindowMs, freezeMsMax } = { ...registryDefaults, ...options };
  if (!(typeof freezeShare === 'number' && freezeShare >= 0 && freezeShare <= 1)) {
    throw optionError('freezeShare', freezeShare, 'Give a share of the members, from 0 to 1.');
  }
  const limits = parseLimits(options.limits ?? {});
  const window = { min: 100, max: timerMsMax };
  return {
    zone: parseZone('zone', zone),
    limits,
    narrow: narrowLimitsOf(limits),
    minHealthy: parseMinHealthy(options.minHealthy ?? {}),
    freezeShare,
    freezeWindowMs: parseInteger('freezeWindowMs', freezeWindowMs, window),
    freezeMsMax: parseInteger('freezeMsMax', freezeMsMax, window),
  };
}

/** @throws FolkmootError `ERR_OPTION`. */
export function parseZone(option: string, zone: unknown): string {
  return parseText(option, zone, { bytesMin: 0, bytesMax: zoneBytesMax });
}

/** Refuses everything but objects: a number or a string has no fields, and would silently set nothing. */
function demandObject(option: string, input: unknown, example: string): void {
  if (isObject(input)) return;
  throw optionError(option, input, `Give an object such as ${example}.`);
}

function parseLimits(input: Partial<RegistryLimits>): RegistryLimits {
  demandObject('limits', input, '{ tagsMax: 64 }');
  refuseUnknown('limits', input, Object.keys(registryLimitRules));
  const limits: RegistryLimits = { ...registryDefaults.limits, ...input };
  for (const name of Object.keys(registryLimitRules) as (keyof RegistryLimits)[]) {
    parseInteger(`limits.${name}`, limits[name], registryLimitRules[name]);
  }
  return limits;
}

/** Releases before 0.3.0 needed a limit changed on every node, so one that is changed here is theirs too. */
function narrowLimitsOf(limits: RegistryLimits): NarrowLimits {
  const of = (name: keyof NarrowLimits): number =>
    limits[name] === catalogueDefaults[name] ? narrowDefaults[name] : limits[name];
  return {
    recordBytesMax: of('recordBytesMax'),
    servicesPerNodeMax: of('servicesPerNodeMax'),
    nodeBytesMax: of('nodeBytesMax'),
  };
}

function parseMinHealthy(input: Readonly<Record<string, number>>): ReadonlyMap<string, number> {
  demandObject('minHealthy', input, '{ web: 2 }');
  const minimums = new Map<string, number>();
  for (const [service, minimum] of Object.entries(input)) {
    const rule = { min: 0, max: instancesMax };
    const key = nameKey(parseServiceName(service));
    minimums.set(key, parseInteger(`minHealthy.${service}`, minimum, rule));
  }
  return minimums;
}
