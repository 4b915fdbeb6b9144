/** The options of outlier detection. Names and defaults are those of Envoy and of gRPC's proposal A50. */

import { optionError } from '../model/option-error.ts';
import { parseInteger } from '../model/parse-option.ts';
import { parseGroup } from './option-group.ts';

/** Ejects an instance if too many of its requests fail in one interval. */
export interface FailurePercentageEjection {
  /** An instance is ejected if at least this percentage of its requests fail. Default 85. */
  readonly threshold?: number;
  /** The rule applies only if the service has at least this many instances. Default 5. */
  readonly minimumHosts?: number;
  /** The rule applies only to an instance with at least this many requests in the interval. Default 50. */
  readonly requestVolume?: number;
}

/** Ejects an instance whose median time to the first byte is too high. Neither Envoy nor gRPC has this rule. */
export interface LatencyEjection {
  /** An instance is ejected only if its latency is at least `factor` times the median of all instances. Default 3. */
  readonly factor?: number;
  /** An instance is ejected only if its latency is at least this many ms above the overall median. Default 100. */
  readonly minimumMs?: number;
  /** The rule applies only if at least this many instances have reached `requestVolume`. Default 5. */
  readonly minimumHosts?: number;
  /** The rule applies only to an instance with at least this many requests in the interval. Default 50. */
  readonly requestVolume?: number;
}

export interface OutlierDetectionOptions {
  /** Time between two comparisons of the instances, in milliseconds. Default 10,000. */
  readonly intervalMs?: number;
  /** How long an instance's first ejection lasts. The nth ejection lasts n times as long. Default 30,000 ms. */
  readonly baseEjectionTimeMs?: number;
  /** The maximum length of an ejection. Default 300,000 ms, or `baseEjectionTimeMs` if that is more. */
  readonly maxEjectionTimeMs?: number;
  /**
   * Maximum percentage of instances that are ejected at the same time. Default 10. If a service has two or more
   * instances, at least one can be ejected.
   */
  readonly maxEjectionPercent?: number;
  /** Ejects an instance immediately when this many requests in a row fail. Default 5; `false` turns the rule off. */
  readonly consecutive5xx?: number | false;
  /** The settings of the rule for failure rates. `false` turns the rule off. */
  readonly failurePercentageEjection?: FailurePercentageEjection | false;
  /** The settings of the rule for latency. `false` turns the rule off. */
  readonly latencyEjection?: LatencyEjection | false;
}

export interface ResolvedOutlierDetection {
  readonly intervalMs: number;
  readonly baseEjectionTimeMs: number;
  readonly maxEjectionTimeMs: number;
  readonly maxEjectionPercent: number;
  readonly consecutive5xx: number | false;
  readonly failurePercentageEjection: Required<FailurePercentageEjection> | false;
  readonly latencyEjection: Required<LatencyEjection> | false;
}

const times = {
  intervalMs: 10_000,
  baseEjectionTimeMs: 30_000,
  maxEjectionTimeMs: 300_000,
  maxEjectionPercent: 10,
};
const failurePercentage = { threshold: 85, minimumHosts: 5, requestVolume: 50 };
const latency = { factor: 3, minimumMs: 100, minimumHosts: 5, requestVolume: 50 };
const consecutiveDefault = 5;

const percentages: ReadonlySet<string> = new Set(['maxEjectionPercent', 'threshold']);

/**
 * Validates the option `outlierDetection`, and fills in defaults. Returns `undefined` if the option is off.
 *
 * @throws FolkmootError `ERR_OPTION` for a value that is not valid, and for an unknown option.
 */
export function resolveOutlierDetection(
  given: boolean | OutlierDetectionOptions | undefined,
): ResolvedOutlierDetection | undefined {
  const group = 'outlierDetection';
  const rules = ['consecutive5xx', 'failurePercentageEjection', 'latencyEjection'];
  const options = parseGroup(group, given, [...Object.keys(times), ...rules]);
  if (options === undefined) return undefined;
  const {
    consecutive5xx = consecutiveDefault,
    failurePercentageEjection,
    latencyEjection,
  } = options;
  const resolved = withDefaults(group, options, times);
  return {
    ...resolved,
    maxEjectionTimeMs: Math.max(resolved.maxEjectionTimeMs, resolved.baseEjectionTimeMs),
    consecutive5xx:
      consecutive5xx !== false &&
      parseInteger(`${group}.consecutive5xx`, consecutive5xx, { min: 1 }),
    failurePercentageEjection: parseRule(
      `${group}.failurePercentageEjection`,
      failurePercentageEjection,
      failurePercentage,
    ),
    latencyEjection: parseRule(`${group}.latencyEjection`, latencyEjection, latency),
  };
}

function parseRule<Numbers extends Readonly<Record<string, number>>>(
  option: string,
  given: Partial<Numbers> | false | undefined,
  defaults: Numbers,
): Numbers | false {
  const settings = parseGroup(option, given ?? true, Object.keys(defaults));
  return settings !== undefined && withDefaults(option, settings, defaults);
}

/** Validates a group of numeric options, and takes the missing values from `defaults`. */
function withDefaults<Numbers extends Readonly<Record<string, number>>>(
  group: string,
  given: NoInfer<Partial<Numbers>>,
  defaults: Numbers,
): Numbers {
  const entries = Object.entries(defaults).map(([name, value]) => {
    const option = `${group}.${name}`;
    const number = parseInteger(option, given[name] ?? value, { min: 1 });
    if (!percentages.has(name) || number <= 100) return [name, number];
    throw optionError(option, number, 'Give a percentage: 1 to 100.');
  });
  return Object.fromEntries(entries) as Numbers;
}
