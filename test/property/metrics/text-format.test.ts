/** Whatever its labels contain, a reader of the text gets the same samples back. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { MetricValues } from '../../../src/diagnostics/metrics/metric.ts';
import { textOf } from '../../../src/diagnostics/metrics/text-format.ts';

const label = fc.oneof(
  fc.string({ unit: 'grapheme' }),
  fc.string({ unit: fc.constantFrom('\\', '"', '\n', 'n', ',', '{', '}', ' ', '#') }),
);
const samples = fc.array(
  fc.record({ labels: fc.tuple(label, label), value: fc.double({ noNaN: true }) }),
  { minLength: 1 },
);

/** Reads a line as the format describes it. */
function sampleOf(line: string) {
  const match = /^m\{a="(?<a>(?:[^"\\]|\\.)*)",b="(?<b>(?:[^"\\]|\\.)*)"\} (?<value>\S+)$/s.exec(
    line,
  );
  const { a = '', b = '', value = '' } = match?.groups ?? {};
  const meant = (text: string) =>
    text.replaceAll(/\\(?<of>.)/g, (_, of: string) => (of === 'n' ? '\n' : of));
  return { labels: [meant(a), meant(b)], value: Number(value.replace('Inf', 'Infinity')) };
}

it('metrics are read back unchanged, whatever their labels contain', async () => {
  await fc.assert(
    fc.property(samples, fc.constantFrom('prometheus', 'openmetrics'), (given, format) => {
      const metric = { name: 'm', type: 'gauge', help: 'M', labels: ['a', 'b'] } as const;
      const values: MetricValues = { ...metric, samples: given };
      const lines = textOf([values], format)
        .split('\n')
        .slice(2, 2 + given.length);
      expect(lines.map(sampleOf)).toEqual(
        given.map(({ labels, value }) => ({ labels, value: value + 0 })),
      );
    }),
  );
});
