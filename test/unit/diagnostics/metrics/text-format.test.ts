import { describe, expect, it } from 'vitest';
import type { MetricValues } from '../../../../src/diagnostics/metrics/metric.ts';
import { textOf } from '../../../../src/diagnostics/metrics/text-format.ts';

const requests: MetricValues = {
  name: 'requests_total',
  type: 'counter',
  help: 'Requests',
  labels: ['path', 'code'],
  samples: [{ labels: ['/', '200'], value: 3 }],
};
const durations: MetricValues = {
  name: 'duration_seconds',
  type: 'histogram',
  help: 'Durations',
  labels: [],
  samples: [{ labels: [], value: { limits: [0.5, 1], counts: [2, 0, 1], sum: 3.25 } }],
};

describe('the text for Prometheus', () => {
  it('describes each metric before its samples', () => {
    expect(textOf([requests, { ...durations, samples: [] }], 'prometheus')).toBe(
      '# HELP requests_total Requests\n' +
        '# TYPE requests_total counter\n' +
        'requests_total{path="/",code="200"} 3\n',
    );
  });

  it('has buckets that include the lower ones', () => {
    expect(textOf([durations], 'prometheus')).toContain(
      'duration_seconds_bucket{le="0.5"} 2\n' +
        'duration_seconds_bucket{le="1"} 2\n' +
        'duration_seconds_bucket{le="+Inf"} 3\n' +
        'duration_seconds_sum 3.25\n' +
        'duration_seconds_count 3\n',
    );
  });

  it('keeps quotation marks, line breaks and backslashes of labels inside the quotation marks', () => {
    const samples = [{ labels: ['a"b\\c\nd', ''], value: 1 }];
    expect(textOf([{ ...requests, samples }], 'prometheus')).toContain(
      String.raw`requests_total{path="a\"b\\c\nd",code=""} 1`,
    );
  });

  it('writes numbers as Go does where JavaScript differs', () => {
    const samples = [Infinity, -Infinity, Number.NaN].map((value) => ({ labels: [], value }));
    const lines = textOf([{ ...durations, samples }], 'prometheus')
      .split('\n')
      .slice(2, 5);
    expect(lines.map((line) => line.split(' ')[1])).toEqual(['+Inf', '-Inf', 'NaN']);
  });
});

describe('OpenMetrics', () => {
  it('adds _total only to the samples of counters, writes bucket limits as floats, and ends with EOF', () => {
    const text = textOf([requests, durations], 'openmetrics');
    expect(text).toContain('# TYPE requests counter\nrequests_total{');
    expect(text).toContain('le="1.0"');
    expect(text.endsWith('\n# EOF\n')).toBe(true);
  });
});
