/** The options of outlier detection. Names and defaults are those of Envoy and of gRPC's proposal A50. */

import {
  checked,
  duration,
  feature,
  integer,
  orFalse,
  wholeNumber,
} from '../../options/option-table.ts';
import type { OptionTable } from '../../options/option-table.ts';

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

/** When a client ejects an instance whose calls fail, and for how long. */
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

const positive = { min: 1 };

function percentage(initial: number) {
  const isPercentage = (value: unknown): boolean =>
    Number.isInteger(value) && Number(value) >= 1 && Number(value) <= 100;
  return { initial, parse: checked<number>(isPercentage, 'Give a percentage: 1 to 100.') };
}

/** A rule is on unless it is `false`. */
function rule<Table extends OptionTable>(table: Table) {
  const parse = feature(table);
  return { parse: (option: string, given: unknown) => parse(option, given ?? true) ?? false };
}

const parseSettings = feature({
  intervalMs: duration(10_000, positive),
  baseEjectionTimeMs: duration(30_000, positive),
  maxEjectionTimeMs: duration(300_000, positive),
  maxEjectionPercent: percentage(10),
  consecutive5xx: { initial: 5, parse: orFalse(wholeNumber(positive)) },
  failurePercentageEjection: rule({
    threshold: percentage(85),
    minimumHosts: integer(5, positive),
    requestVolume: integer(50, positive),
  } satisfies OptionTable<FailurePercentageEjection>),
  latencyEjection: rule({
    factor: integer(3, positive),
    minimumMs: duration(100, positive),
    minimumHosts: integer(5, positive),
    requestVolume: integer(50, positive),
  } satisfies OptionTable<LatencyEjection>),
} satisfies OptionTable<OutlierDetectionOptions>);

export type ResolvedOutlierDetection = NonNullable<ReturnType<typeof parseSettings>>;

/** Gives `undefined` if outlier detection is off. */
export function parseOutlierDetection(
  option: string,
  given: unknown,
): ResolvedOutlierDetection | undefined {
  const settings = parseSettings(option, given);
  if (settings === undefined) return undefined;
  const maxEjectionTimeMs = Math.max(settings.maxEjectionTimeMs, settings.baseEjectionTimeMs);
  return { ...settings, maxEjectionTimeMs };
}
