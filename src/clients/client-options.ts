/** The options that all clients of the registry have, and their defaults. */

import { optionError } from '../model/option-error.ts';
import type { Registry, ResolveOptions } from '../registry/api.ts';
import { atLeast } from './at-least.ts';
import { resolveOutlierDetection } from './outlier-options.ts';
import type { OutlierDetectionOptions, ResolvedOutlierDetection } from './outlier-options.ts';
import { resolveRetryBudget } from './retry-budget.ts';
import type { ResolvedRetryBudget, RetryBudgetOptions } from './retry-budget.ts';
import { defaultSuffix } from './service-host.ts';
import { resolveSlowStart } from './slow-start.ts';
import type { ResolvedSlowStart, SlowStartOptions } from './slow-start.ts';
import { resolveZonePreference } from './zone-preference.ts';
import type { ResolvedZonePreference, ZonePreferenceOptions } from './zone-preference.ts';

/** What a client needs of a registry. */
export type ServiceReader = Pick<Registry, 'resolve' | 'watch' | 'waitFor'> &
  Partial<Pick<Registry, 'isReady' | 'ready'>>;

/** Which instances are used, in which order, and what happens when one cannot be reached. */
export interface ClientOptions extends Pick<
  ResolveOptions,
  'healthy' | 'minHealthy' | 'near' | 'strategy' | 'zone'
> {
  /** The suffix of host names that stand for services: `<service>.<suffix>`. Default `service.folkmoot`. */
  readonly suffix?: string;
  /** Maximum number of attempts for one request or connection, including the first. Default 3, at least 1. */
  readonly attemptsMax?: number;
  /**
   * How long an instance that could not be connected to is used only if there is no other, in milliseconds.
   * Default 10,000; 0 turns this off.
   */
  readonly ejectMs?: number;
  /**
   * How long to wait for an instance if there is none, in milliseconds. Default 0: not at all. For a registry
   * that is not ready yet, a request waits up to `connectTimeoutMs` before that.
   */
  readonly waitMs?: number;
  /** How long connecting to an instance may take, in milliseconds. Default 3,000. */
  readonly connectTimeoutMs?: number;
  /**
   * Aborts a request to an instance whose node has failed when no data was exchanged with the instance for
   * this many milliseconds. Default 1,000.
   */
  readonly silenceMs?: number;
  /**
   * Uses an instance that answers with errors, or much more slowly than the others, only if there is no other,
   * for some time. `true`: with the defaults. Default `false`.
   */
  readonly outlierDetection?: boolean | OutlierDetectionOptions;
  /** Gives new instances few requests at first. `true`: with the defaults. Default `false`. */
  readonly slowStart?: boolean | SlowStartOptions;
  /**
   * The zone whose instances are used while enough of them are healthy; below, other zones get a share. Unlike
   * the strategy `zone-first`, which leaves the zone only when it has no instance.
   */
  readonly preferZone?: string | ZonePreferenceOptions;
  /**
   * Limits how often requests are sent again to a share of all requests. `true`: with the defaults. Default
   * `false`: only `attemptsMax` limits it.
   */
  readonly retryBudget?: boolean | RetryBudgetOptions;
}

export interface ResolvedClientOptions {
  readonly suffix: string;
  readonly attemptsMax: number;
  readonly ejectMs: number;
  readonly waitMs: number;
  readonly connectTimeoutMs: number;
  readonly silenceMs: number;
  /** `undefined`: it is off. */
  readonly outlierDetection: ResolvedOutlierDetection | undefined;
  /** `undefined`: it is off. */
  readonly slowStart: ResolvedSlowStart | undefined;
  /** `undefined`: all zones are alike. */
  readonly preferZone: ResolvedZonePreference | undefined;
  /** `undefined`: it is off. */
  readonly retryBudget: ResolvedRetryBudget | undefined;
  /** Which instances are used. */
  readonly selection: Pick<ResolveOptions, 'hasPort' | 'healthy' | 'minHealthy' | 'zone'>;
  /** The order of the instances, for requests without a rendezvous key. */
  readonly order: Pick<ResolveOptions, 'near' | 'strategy'>;
}

/** The names of all {@link ClientOptions}. */
export const clientOptions = [
  'suffix',
  'attemptsMax',
  'ejectMs',
  'waitMs',
  'connectTimeoutMs',
  'silenceMs',
  'outlierDetection',
  'slowStart',
  'preferZone',
  'retryBudget',
  'healthy',
  'minHealthy',
  'near',
  'strategy',
  'zone',
] as const satisfies readonly (keyof ClientOptions)[];

/** The service name of a trial call that only checks options. The service need not exist. */
export const askedForOptions = 'options';

/** @throws FolkmootError `ERR_OPTION` for a value that is not valid. */
export function resolveClientOptions(options: ClientOptions): ResolvedClientOptions {
  const { healthy, minHealthy, near, strategy, zone } = options;
  return {
    suffix: parseSuffix(options.suffix ?? defaultSuffix),
    attemptsMax: atLeast(1, 'attemptsMax', options.attemptsMax ?? 3),
    ejectMs: atLeast(0, 'ejectMs', options.ejectMs ?? 10_000),
    waitMs: atLeast(0, 'waitMs', options.waitMs ?? 0),
    connectTimeoutMs: atLeast(1, 'connectTimeoutMs', options.connectTimeoutMs ?? 3_000),
    silenceMs: atLeast(1, 'silenceMs', options.silenceMs ?? 1_000),
    slowStart: resolveSlowStart(options.slowStart),
    preferZone: resolveZonePreference(options.preferZone),
    retryBudget: resolveRetryBudget(options.retryBudget),
    outlierDetection: resolveOutlierDetection(options.outlierDetection),
    selection: {
      hasPort: true,
      ...(healthy !== undefined && { healthy }),
      ...(minHealthy !== undefined && { minHealthy }),
      ...(zone !== undefined && { zone }),
    },
    order: {
      ...(near !== undefined && { near }),
      // `rendezvous` needs a key; requests without one use the default order.
      ...(strategy !== undefined && strategy !== 'rendezvous' && { strategy }),
    },
  };
}

/**
 * Returns `registry` if it has the method that is needed.
 *
 * @throws FolkmootError `ERR_OPTION`.
 */
export function demandRegistry<Method extends keyof Registry, T extends Pick<Registry, Method>>(
  registry: T,
  method: Method,
): T {
  if (typeof registry?.[method] === 'function') return registry;
  throw optionError('registry', registry, 'Give what createRegistry made.');
}

/** Normalises a suffix for the comparison with host names. An empty one is refused, since no name would match it. */
export function parseSuffix(suffix: unknown): string {
  const text = typeof suffix === 'string' ? suffix.toLowerCase().replaceAll(/^\.|\.$/g, '') : '';
  if (text !== '') return text;
  throw optionError('suffix', suffix, `Give what names of services end in: '${defaultSuffix}'.`);
}
