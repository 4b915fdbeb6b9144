import { describe, expect, it } from 'vitest';
import { Histogram, sumOfHistograms } from '../../../src/utils/histogram.ts';

const histogramOf = (...values: readonly number[]) => {
  const histogram = new Histogram([1, 10]);
  for (const value of values) histogram.add(value);
  return histogram.counts;
};

describe('a histogram', () => {
  it('counts a value in the first bucket whose limit it does not exceed', () => {
    expect(histogramOf(0, 1, 1.5, 10, 11, 99)).toEqual({
      limits: [1, 10],
      counts: [2, 2, 2],
      sum: 122.5,
    });
  });

  it('is added to another bucket by bucket', () => {
    expect(sumOfHistograms(histogramOf(1), histogramOf(5, 50))).toEqual(histogramOf(1, 5, 50));
  });
});
