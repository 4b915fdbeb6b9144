/** The types for a metric's description and values. */

import type { HistogramCounts } from '../../utils/histogram.ts';

export interface MetricDescription {
  /** The metric's name. As usual in Prometheus, units are base units, and a counter's name ends in `_total`. */
  readonly name: string;
  readonly type: 'counter' | 'gauge' | 'histogram';
  /** The help text: one sentence, without a full stop. */
  readonly help: string;
  readonly labels: readonly string[];
}

/** One value of a metric. `labels` holds the label values, in the same order as the metric's label names. */
export interface Sample {
  readonly labels: readonly string[];
  readonly value: number | HistogramCounts;
}

export interface MetricValues extends MetricDescription {
  readonly samples: readonly Sample[];
  /** The same metric for each service, if it has series for each instance. */
  readonly byService?: Pick<MetricValues, 'labels' | 'samples'>;
}
