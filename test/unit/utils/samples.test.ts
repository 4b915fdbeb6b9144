/** A sampler keeps a limited number of measurements, and a reader gets those since its last read. */

import { describe, expect, it } from 'vitest';

import { noSamples, Sampler, samplesMax, samplesSince } from '../../../src/utils/samples.ts';

describe('a sampler', () => {
  it('takes a value several times at once', () => {
    const sampler = new Sampler();
    sampler.add(1, samplesMax - 1);
    sampler.add(2, 3);
    const { count, latest } = sampler.samples;
    expect([count, latest.slice(-4)]).toEqual([samplesMax + 2, [1, 2, 2, 2]]);
  });

  it('has the latest values, oldest first, and how many there were in all', () => {
    const sampler = new Sampler();
    expect(sampler.samples).toEqual(noSamples);
    for (let value = 1; value <= samplesMax + 3; value += 1) sampler.add(value);
    const { count, latest } = sampler.samples;
    expect(count).toBe(samplesMax + 3);
    expect(latest).toHaveLength(samplesMax);
    expect(latest.slice(0, 2)).toEqual([4, 5]);
    expect(latest.at(-1)).toBe(samplesMax + 3);
  });
});

describe('the samples since the last read', () => {
  const now = { count: 10, latest: [7, 8, 9, 10] };

  it.each([
    ['are all samples at the first read', undefined, [7, 8, 9, 10]],
    ['are the new samples', { count: 8, latest: [] }, [9, 10]],
    ['are empty if none was added', { count: 10, latest: [] }, []],
    ['are only the retained samples for a late reader', { count: 1, latest: [] }, [7, 8, 9, 10]],
    ['are all samples after the sampler has restarted', { count: 11, latest: [] }, [7, 8, 9, 10]],
  ])('%s', (_, before, expected) => {
    expect(samplesSince(before, now)).toEqual(expected);
  });
});
