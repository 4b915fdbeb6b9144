/** Expands histograms into the separate time series that Prometheus stores. */

import type { MetricValues } from './metric.ts';

/** The value of one time series of a metric. */
export interface FlatSample {
  /** The suffix of the metric's name: `_bucket`, `_sum` or `_count` for histograms. */
  readonly suffix: string;
  /** The labels as name-value pairs. Values are strings, except for `le`, the upper limit of a histogram bucket. */
  readonly labels: readonly (readonly [string, string | number])[];
  readonly value: number;
}

export function flatSamples({
  labels: names,
  samples,
}: Pick<MetricValues, 'labels' | 'samples'>): readonly FlatSample[] {
  return samples.flatMap(({ labels: values, value }): readonly FlatSample[] => {
    const labels = names.map((name, index) => [name, values[index] ?? ''] as const);
    if (typeof value === 'number') return [{ suffix: '', labels, value }];
    let count = 0;
    const buckets = value.counts.map((inside, bucket): FlatSample => {
      // The count of each bucket includes all lower buckets.
      count += inside;
      const limit = value.limits[bucket] ?? Infinity;
      return { suffix: '_bucket', labels: [...labels, ['le', limit]], value: count };
    });
    return [
      ...buckets,
      { suffix: '_sum', labels, value: value.sum },
      { suffix: '_count', labels, value: count },
    ];
  });
}
