/** How a metric is described, and the values that it has. */

import type { HistogramCounts } from '../../model/histogram.ts';

export interface MetricDescription {
  /** By Prometheus's conventions: with a base unit, and `_total` if it only rises. */
  readonly name: string;
  readonly type: 'counter' | 'gauge' | 'histogram';
  /** One sentence, without its full stop. */
  readonly help: string;
  readonly labels: readonly string[];
}

/** One value of a metric, with the values of its labels in the order of the description. */
export interface Sample {
  readonly labels: readonly string[];
  readonly value: number | HistogramCounts;
}

/** A metric as it was at one time. */
export interface MetricValues extends MetricDescription {
  readonly samples: readonly Sample[];
}
