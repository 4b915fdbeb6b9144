/** The options of a registry, with their defaults and their validation. */

import { narrowDefaults } from '../../catalogue/narrow-part.ts';
import { catalogueDefaults } from '../../catalogue/settings.ts';
import type { CatalogueLimits, NarrowLimits } from '../../catalogue/settings.ts';
import { catalogueBounds } from '../../model/catalogue-message.ts';
import type { FreezeOptions } from '../../machines/freeze-machine.ts';
import { isObject } from '../../model/is-object.ts';
import { parseInteger } from '../../model/parse-option.ts';
import { optionError, refuseUnknown } from '../../node/options/option-values.ts';
import type { NumberRule } from '../../model/parse-option.ts';
import { nameKey } from '../../model/service.ts';
import { timerMsMax } from '../../model/timer.ts';
import { instancesMax, parseServiceName, parseText, zoneBytesMax } from './service-values.ts';

/** The limits of a registry. Some apply to the catalogue (all members' services), and some to a single service. */
export interface RegistryLimits extends CatalogueLimits {
  /** The maximum size of a service id. */
  readonly serviceIdBytesMax: number;
  /** The maximum total size of the keys and values in a service's metadata. */
  readonly metaBytesMax: number;
  /** The maximum number of tags of a service. */
  readonly tagsMax: number;
  /** The maximum number of checks of a service. */
  readonly checksMax: number;
}

/** The options of `createRegistry`. */
export interface RegistryOptions {
  /**
   * The zone of this node. The node's services are in this zone by default, and the strategy `zone-first` prefers
   * instances in this zone. Default `''`.
   */
  readonly zone?: string;
  /**
   * Limits on the size of services and on the registry's traffic. Default: `registryDefaults.limits`. More:
   * docs/operations/LIMITS.md#the-registry.
   */
  readonly limits?: Partial<RegistryLimits>;
  /**
   * The minimum number of instances that `resolve` returns for each named service, such as `{ log: 2 }`. Default: none.
   * More: docs/reference/REGISTRY.md#a-minimum-number-of-instances.
   */
  readonly minHealthy?: Readonly<Record<string, number>>;
  /**
   * If more than this share of the members fails at once, the registry freezes: it keeps the services of the failed
   * members. This rule applies only if at least three members fail. A value of 1 turns freezing off. Default 0.3. More:
   * docs/reference/REGISTRY.md#freezing.
   */
  readonly freezeShare?: number;
  /** The time window in which failures count towards `freezeShare`, in milliseconds. Default 10,000. */
  readonly freezeWindowMs?: number;
  /** The maximum duration of a freeze, in milliseconds. Default 60,000. */
  readonly freezeMsMax?: number;
}

export interface ResolvedRegistryOptions extends FreezeOptions {
  readonly zone: string;
  readonly limits: RegistryLimits;
  /** The size limits to assume for nodes that run a Folkmoot release before 0.3.0. */
  readonly narrow: NarrowLimits;
  /** The option `minHealthy` of each service, keyed by the service's lower-case name ({@link nameKey}). */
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

/** The valid ranges of the limits. Several maximums come from the wire format. */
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
  const {
    zone = registryDefaults.zone,
    freezeShare = registryDefaults.freezeShare,
    freezeWindowMs = registryDefaults.freezeWindowMs,
    freezeMsMax = registryDefaults.freezeMsMax,
  } = options;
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

/** Throws if `input` is not an object. Without this check, a number or a string would be silently ignored. */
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

/**
 * Guesses the limits of old nodes (releases before 0.3.0). Old nodes require equal limits on all nodes, so the guess
 * copies each custom limit of this node. For all other limits, the guess is the old default.
 */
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
