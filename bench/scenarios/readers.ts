/** What a call and a change cost each reader of a service, as the service grows. */

import { numberText } from '../harness/numbers.ts';
import { rows } from '../readers/rows.ts';
import { Scene } from '../readers/scene.ts';
import type { Result } from '../harness/results.ts';
import type { Case, Scenario } from '../harness/scenario.ts';
import { median } from '../harness/statistics.ts';

export const readers: Scenario = {
  name: 'readers',
  title: 'Reading a large service',
  about:
    'One real process is among simulated members, each of which offers one instance. The figures are the CPU time of its main thread. In a change, the check of one instance fails or passes again, and its metadata changes. That figure includes the first call after the change.',
  kinds: ['embedded'],
  figures: Object.fromEntries(
    Object.keys(rows).flatMap((name) => [
      [`${name}: call`, { unit: 'µs', better: 'lower' }],
      [`${name}: change`, { unit: 'ms', better: 'lower' }],
    ]),
  ),
  cases: [100, 1_000, 10_000].map(sizeOf),
  quickCases: [sizeOf(10)],
  table: rowForEachReader,
  async run({ case: { nodes } }) {
    const scene = new Scene(nodes);
    const samples: Record<string, number> = {};
    try {
      await scene.start();
      for (const [name, measure] of Object.entries(rows)) {
        const { callUs, changeMs } = await measure(scene);
        if (callUs !== undefined) samples[`${name}: call`] = callUs;
        samples[`${name}: change`] = changeMs;
      }
      return samples;
    } finally {
      await scene[Symbol.asyncDispose]();
    }
  },
};

function sizeOf(nodes: number): Case {
  return { label: nodes.toLocaleString('en'), nodes, profile: 'lan' };
}

/** One row for each reader. */
function rowForEachReader(result: Result): string {
  const sizes = [...new Set(result.rows.map(({ caseLabel }) => caseLabel))].join(' / ');
  const cellOf = (wanted: string): string =>
    result.rows
      .filter(({ figure }) => figure === wanted)
      .map(({ samples }) => numberText(Number(median(samples.embedded ?? []).toPrecision(2))))
      .join(' / ');
  const lines = [
    ['reader', `one call in µs, among ${sizes} instances`, 'one change in ms'],
    ['---', '---', '---'],
    ...Object.keys(rows).map((name) => [name, cellOf(`${name}: call`), cellOf(`${name}: change`)]),
  ];
  return lines.map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}
