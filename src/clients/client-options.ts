/** The options that the service clients have in common, and their defaults. */

import type { NoFields } from '../utils/every-field.ts';
import { optionError } from '../options/option-error.ts';
import {
  boolean,
  duration,
  feature,
  integer,
  optional,
  readOptions,
  string,
} from '../options/option-table.ts';
import type { OptionTable, OptionValues } from '../options/option-table.ts';
import { parseChoice } from '../options/parse-option.ts';
import type { Registry, ResolveOptions, ServiceMeta } from '../registry/api.ts';
import { strategies as registryStrategies } from '../model/services/strategies.ts';
import { timerDelay } from '../utils/timer.ts';
import type { Avoidances } from '../registry/lookup/avoidances.ts';
import type { PreparedQuery } from '../registry/lookup/prepared-query.ts';
import { parseWhere } from '../options/where.ts';
import { parseOutlierDetection } from './outliers/outlier-options.ts';
import type { OutlierDetectionOptions } from './outliers/outlier-options.ts';
import { retryBudgetOptions } from './routing/retry-budget.ts';
import type { RetryBudgetOptions } from './routing/retry-budget.ts';
import { defaultSuffix } from './routing/service-host.ts';
import { Verdicts } from './routing/verdicts.ts';
import { slowStartOptions } from './balancing/slow-start.ts';
import type { SlowStartOptions } from './balancing/slow-start.ts';
import type { Rotation } from './balancing/turns.ts';
import { missingKey } from './unused-options.ts';
import { parseZonePreference } from './balancing/zone-preference.ts';
import type { ZonePreferenceOptions } from './balancing/zone-preference.ts';

/** The parts of a registry that a client uses. */
export type ServiceReader = Pick<Registry, 'resolve' | 'watch' | 'waitFor'> &
  Partial<Pick<Registry, 'isReady' | 'ready' | 'reachability'>> & {
    /** @internal Prepares a reusable query. Without this method, a client calls `resolve` for each request. */
    prepare?(service: string, options: ResolveOptions): PreparedQuery | undefined;
    /** @internal Whether the keys of a service go to the holders of their partitions. */
    isPartitioned?(service: string): boolean;
    /** @internal Is told which instances a client avoids. */
    readonly avoidances?: Pick<Avoidances, 'add'> | undefined;
  };

/** Options that control how a client selects service instances, orders them, and handles failures. */
export interface ClientOptions extends Pick<
  ResolveOptions<ServiceMeta>,
  'healthy' | 'minHealthy' | 'near' | 'where' | 'zone'
> {
  /**
   * How the client chooses an instance. With `load-aware`, the instances take turns by weight, a busy or slow one
   * passes its turn on, and a failing one is skipped. `round-robin`, `random` and `weighted` ignore load and errors.
   * Default: `least-rtt` if you pass `near`, otherwise `load-aware`.
   */
  readonly strategy?: NonNullable<ResolveOptions['strategy']> | 'load-aware';
  /** The suffix of host names that stand for services: `<service>.<suffix>`. Default `service.folkmoot`. */
  readonly suffix?: string;
  /**
   * Maximum number of attempts for one request or connection, including the first. Default 3, at least 1. Unless you set
   * it, up to 8 attempts do not count if they have sent nothing, and were given up because a node did not answer pings.
   */
  readonly attemptsMax?: number;
  /**
   * How long the client prefers other instances after a connection to an instance has failed, in milliseconds. Default
   * 10,000. The value 0 turns this preference off.
   */
  readonly ejectMs?: number;
  /**
   * How long a request waits if the service has no instance, in milliseconds. Default 0. If the registry is not ready
   * yet, the request first waits up to `connectTimeoutMs` for the registry.
   */
  readonly waitMs?: number;
  /**
   * The timeout for connecting to an instance, in milliseconds. By default, the client tries another instance after
   * 3,000 ms, and keeps trying the same instance if there is no other.
   */
  readonly connectTimeoutMs?: number;
  /** Aborts a request after this many milliseconds without data, if the instance's node has failed. Default 1,000. */
  readonly silenceMs?: number;
  /** Behind a proxy, a failed node's machine counts as vanished if it sends no ICMP reply for 10 s. Default `false`. */
  readonly trustIcmp?: boolean;
  /**
   * Avoids an instance for some time if it returns errors or is much slower than the others. `true` uses the default
   * settings. Default `false`.
   */
  readonly outlierDetection?: boolean | OutlierDetectionOptions;
  /** Sends only a few requests to a new instance at first. `true` uses the default settings. Default `false`. */
  readonly slowStart?: boolean | SlowStartOptions;
  /**
   * Sends requests to the given zone, as long as enough of the zone's instances are healthy. Otherwise some requests go
   * to other zones. In contrast, the strategy `zone-first` leaves a zone only if no instance there can serve.
   */
  readonly preferZone?: string | ZonePreferenceOptions;
  /**
   * Limits retries to a percentage of all requests. `true` uses the default settings. Default `false`, so only
   * `attemptsMax` limits retries.
   */
  readonly retryBudget?: boolean | RetryBudgetOptions;
}

/** The options for ranking instances, shared by HTTP and gRPC clients. A feature that is off gives `undefined`. */
const rankingOptions = {
  suffix: { initial: defaultSuffix, parse: parseSuffix },
  silenceMs: duration(1_000, { min: 1 }),
  trustIcmp: boolean(false),
  outlierDetection: { parse: parseOutlierDetection },
  slowStart: { parse: feature(slowStartOptions) },
  preferZone: { parse: optional(parseZonePreference) },
  where: { parse: optional((_, where) => new Verdicts(parseWhere(where))) },
};

const strategies = ['load-aware', ...registryStrategies] as const;

/** The options that a client passes on to the registry, which validates them. */
const lookUpOptions = ['healthy', 'minHealthy', 'near', 'strategy', 'zone'] as const;

const ownOptions = {
  ...rankingOptions,
  attemptsMax: integer(3, { min: 1 }),
  ejectMs: duration(10_000, { min: 0 }),
  waitMs: duration(0, { min: 0 }),
  connectTimeoutMs: duration(3_000, { min: 1 }),
  retryBudget: { parse: feature(retryBudgetOptions) },
} satisfies OptionTable<Omit<ClientOptions, (typeof lookUpOptions)[number]>>;

/** The option of the clients that send all their calls by one key. */
export const keyOption = {
  rendezvousKey: { parse: optional(string('Give a string: the key to map to an instance.')) },
};

export type RankingOptions = OptionValues<typeof rankingOptions>;

/** What a strategy means for requests without a key. */
export interface Distribution {
  /** Whether the client measures the instances, and avoids those that are busy, slow or failing. */
  readonly isLoadAware: boolean;
  readonly isWeighted: boolean;
  readonly rotation: Rotation;
}

export const distributions = {
  'load-aware': { isLoadAware: true, isWeighted: true, rotation: 'shifted' },
  'zone-first': { isLoadAware: true, isWeighted: false, rotation: 'shifted' },
  'least-rtt': { isLoadAware: true, isWeighted: false, rotation: 'shifted' },
  weighted: { isLoadAware: false, isWeighted: true, rotation: 'shuffled' },
  random: { isLoadAware: false, isWeighted: false, rotation: 'shuffled' },
  'round-robin': { isLoadAware: false, isWeighted: false, rotation: 'strict' },
} as const satisfies Record<Exclude<(typeof strategies)[number], 'rendezvous'>, Distribution>;

export interface ResolvedClientOptions extends OptionValues<typeof ownOptions>, Distribution {
  /** Whether the user has set `connectTimeoutMs`. Only then does one timeout rule out the last instance. */
  readonly isConnectTimeoutSet: boolean;
  /** Whether the user has set `attemptsMax`. Only then does every attempt count. */
  readonly isAttemptsMaxSet: boolean;
  /** A message for each option that has no effect. */
  readonly warnings: readonly string[];
  /** The options that select which instances are used. */
  readonly selection: Pick<ResolveOptions, 'hasPort' | 'healthy' | 'minHealthy' | 'where' | 'zone'>;
  /** The options that sort the instances. They apply only to requests without a key for rendezvous hashing. */
  readonly order: Pick<ResolveOptions, 'near' | 'strategy'>;
}

/** The names of all {@link ClientOptions}. */
export const clientOptions: readonly string[] = [...Object.keys(ownOptions), ...lookUpOptions];

/** A placeholder service name for calls that only validate options. The service need not exist. */
export const askedForOptions = 'options';

/** @throws FolkmootError `ERR_OPTION` for a value that is not valid. */
export function resolveClientOptions(
  options: ClientOptions,
  warnings: readonly string[] = [],
): ResolvedClientOptions {
  const lookUp: Pick<ClientOptions, (typeof lookUpOptions)[number]> = options;
  const { healthy, minHealthy, near, zone, strategy: given, ...uncopied } = lookUp;
  void (uncopied satisfies NoFields);
  if (given !== undefined) parseChoice('strategy', given, strategies);
  // The strategy `rendezvous` needs a key, so requests without a key use the default.
  const strategy = given === 'rendezvous' ? undefined : given;
  if (strategy === 'load-aware' && near !== undefined) {
    throw optionError('near', near, "It goes with 'least-rtt' and 'zone-first', not 'load-aware'.");
  }
  const meant = strategy ?? (near === undefined ? 'load-aware' : 'least-rtt');
  const own = readOptions(ownOptions, options);
  return {
    ...own,
    waitMs: timerDelay(own.waitMs),
    connectTimeoutMs: timerDelay(own.connectTimeoutMs),
    isAttemptsMaxSet: options.attemptsMax !== undefined,
    isConnectTimeoutSet: options.connectTimeoutMs !== undefined,
    ...distributions[meant],
    warnings: [...missingKey(options), ...warnings],
    selection: {
      hasPort: true,
      ...(healthy !== undefined && { healthy }),
      ...(minHealthy !== undefined && { minHealthy }),
      ...(zone !== undefined && { zone }),
      ...(own.where && { where: own.where.accepts }),
    },
    order:
      meant === 'load-aware'
        ? { strategy: 'weighted' }
        : {
            ...(near !== undefined && { near }),
            ...(strategy !== undefined && { strategy: meant }),
          },
  };
}

/** @throws FolkmootError `ERR_OPTION` for a value that is not valid. */
export function resolveRankingOptions(options: ClientOptions): RankingOptions {
  return readOptions(rankingOptions, options);
}

/**
 * Checks that `registry` has the given method, and returns `registry`.
 *
 * @throws FolkmootError `ERR_OPTION`.
 */
export function requireRegistry<Method extends keyof Registry, T extends Pick<Registry, Method>>(
  registry: T,
  method: Method,
): T {
  if (typeof registry?.[method] === 'function') return registry;
  throw optionError('registry', registry, 'Give what createRegistry made.');
}

/** Normalises a suffix so that it can be compared with host names. An empty suffix is refused. */
function parseSuffix(option: string, suffix: unknown): string {
  const text = typeof suffix === 'string' ? suffix.toLowerCase().replaceAll(/^\.|\.$/g, '') : '';
  if (text !== '') return text;
  throw optionError(option, suffix, `Give what names of services end in: '${defaultSuffix}'.`);
}
