/** Resolves histograms into the series of numbers as which Prometheus stores them. */

import type { MetricValues } from './metric.ts';

/** One number of a metric. */
export interface FlatSample {
  /** What follows the name of the metric: `_bucket`, `_sum` and `_count` for histograms. */
  readonly suffix: string;
  /** Only the upper limit of a bucket, `le`, is a number. */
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
      // Each bucket includes the lower ones.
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
