/** Keeps the last minute of metrics in memory, so that they can be printed. Groups them into ten-second intervals. */

import type { MetricKind } from './metric-line.ts';
import { metricLimits, metricTimes } from './metric-limits.ts';

interface Aggregate {
  count: number;
  sum: number;
  sumOfSquares: number;
  min: number;
  max: number;
  last: number;
  updatedAt: number;
}

interface Interval {
  readonly startedAt: number;
  readonly values: Readonly<Record<MetricKind, Map<string, Aggregate>>>;
}

/** Returns the name under which a metric is shown. */
export type FullName = (kind: MetricKind, name: string) => string;

export class InMemory {
  readonly #now: () => number;
  readonly #fullName: FullName;
  readonly #intervals: Interval[] = [];

  /** `fullName` builds a metric's display name. Only {@link dump} calls `fullName`, so that recording stays fast. */
  constructor(now: () => number, fullName: FullName = (_, name) => name) {
    this.#now = now;
    this.#fullName = fullName;
  }

  add(kind: MetricKind, name: string, value: number, times = 1): void {
    const now = this.#now();
    const values = this.#current(now).values[kind];
    const known = values.get(name);
    if (known === undefined) {
      if (values.size >= metricLimits.metricNamesMax) return;
      values.set(name, aggregateOf(value, times, now));
      return;
    }
    known.count += times;
    known.sum += times * value;
    known.sumOfSquares += times * value * value;
    known.min = Math.min(known.min, value);
    known.max = Math.max(known.max, value);
    known.last = value;
    known.updatedAt = now;
  }

  /** Formats the metrics of the completed time intervals as the go-metrics library does. */
  dump(): string {
    const current = this.#current(this.#now());
    return this.#intervals
      .filter((interval) => interval !== current)
      .flatMap((interval) => linesOf(interval, this.#fullName))
      .join('');
  }

  #current(now: number): Interval {
    const latest = this.#intervals.at(-1);
    // Use the latest interval until it ends, even if the system clock has jumped backwards.
    if (latest !== undefined && now < latest.startedAt + metricTimes.intervalMs) return latest;
    const startedAt = now - (now % metricTimes.intervalMs);
    const values = { count: new Map(), sample: new Map(), gauge: new Map() };
    const interval: Interval = { startedAt, values };
    this.#intervals.push(interval);
    if (this.#intervals.length > metricLimits.intervalsMax) this.#intervals.shift();
    return interval;
  }
}

function aggregateOf(value: number, times: number, now: number): Aggregate {
  return {
    count: times,
    sum: times * value,
    sumOfSquares: times * value * value,
    min: value,
    max: value,
    last: value,
    updatedAt: now,
  };
}

function linesOf({ startedAt, values }: Interval, fullName: FullName): readonly string[] {
  const start = goTime(startedAt);
  const lines = (letter: string, kind: MetricKind, text: (one: Aggregate) => string): string[] =>
    [...values[kind]].map(
      ([name, one]) => `[${start}][${letter}] '${fullName(kind, name)}': ${text(one)}\n`,
    );
  return [
    ...lines('G', 'gauge', ({ last }) => last.toFixed(3)),
    ...lines('C', 'count', aggregateText),
    ...lines('S', 'sample', aggregateText),
  ];
}

function aggregateText(one: Aggregate): string {
  const { count, sum, min, max } = one;
  const deviation = deviationOf(one);
  const updated = `LastUpdated: ${goTime(one.updatedAt)}`;
  if (deviation === 0) return `Count: ${count} Sum: ${sum.toFixed(3)} ${updated}`;
  const numbers = { Min: min, Mean: sum / count, Max: max, Stddev: deviation, Sum: sum };
  const texts = Object.entries(numbers).map(([name, value]) => `${name}: ${value.toFixed(3)}`);
  return [`Count: ${count}`, ...texts, updated].join(' ');
}

function deviationOf({ count, sum, sumOfSquares }: Aggregate): number {
  if (count < 2) return 0;
  // Clamp to 0, because rounding errors can make the difference negative when all samples are equal.
  const spread = Math.max(0, count * sumOfSquares - sum * sum);
  return Math.sqrt(spread / (count * (count - 1)));
}

/** Formats a time in Go's format, for example `2024-05-01 10:00:00 +0000 UTC`. */
function goTime(at: number): string {
  return `${new Date(at).toISOString().slice(0, 19).replace('T', ' ')} +0000 UTC`;
}
