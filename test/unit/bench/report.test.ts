/** Benchmarks are run case by case, and their figures become a table and a document. */
// @module-tag long
// @module-tag io

import { readFile, writeFile } from 'node:fs/promises';
import { expect, it } from 'vitest';

import { parseBenchArguments } from '../../../bench/harness/arguments.ts';
import { writeDocument } from '../../../bench/harness/document.ts';
import { numberText } from '../../../bench/harness/numbers.ts';
import { runScenario } from '../../../bench/harness/results.ts';
import { sized } from '../../../bench/harness/scenario.ts';
import type { Kind, Scenario } from '../../../bench/harness/scenario.ts';
import { scenarios } from '../../../bench/scenarios.ts';
import { median, percentile } from '../../../bench/harness/statistics.ts';
import { pageTableOf, tableOf } from '../../../bench/harness/table.ts';
import { temporaryFolder } from '../../support/machine/temporary-folder.ts';

const peer = { id: 'debian', binary: 'serf', version: '0.9.4' } as const;
const environment = 'Folkmoot 1, 2 cores';

/** Takes 200 ms with Go agents and 100 ms with Folkmoot; the second run of a mixed cluster breaks off. */
function scenarioLike(order: Kind[]): Scenario {
  return {
    name: 'start',
    title: 'Something',
    about: 'What is measured.',
    kinds: ['go', 'folkmoot', 'mixed'],
    figures: { delay: { unit: 'ms', better: 'lower', ceiling: 60_000 } },
    cases: [sized(3, 'lan')],
    quickCases: [],
    run: async ({ kind }) => {
      order.push(kind);
      if (kind === 'mixed' && order.length > 3) throw new Error('no cluster');
      const delay = {
        go: [199, 200, 60_000],
        folkmoot: 100,
        released: 0,
        mixed: 150,
        embedded: 0,
        floor: 0,
        bare: 0,
      }[kind];
      return { delay };
    },
  };
}

it('the benchmark harness runs the kinds of a concurrent scenario together, and its repeats in turn', async () => {
  const steps: string[] = [];
  const scenario: Scenario = {
    ...scenarioLike([]),
    kinds: ['go', 'folkmoot'],
    isConcurrent: true,
    run: async ({ kind }) => {
      steps.push(`start ${kind}`);
      await Promise.resolve();
      steps.push(`end ${kind}`);
      return { delay: 1 };
    },
  };
  const { rows } = await runScenario(scenario, { peer, repeats: 2, isQuick: false, say: () => {} });
  const round = ['start go', 'start folkmoot', 'end go', 'end folkmoot'];
  expect(steps).toEqual([...round, ...round]);
  expect(rows[0]?.samples).toEqual({ go: [1, 1], folkmoot: [1, 1] });
});

it('the benchmark harness runs the kinds in turn, and reports medians, ranges, ratios and failed runs', async () => {
  const order: Kind[] = [];
  const scenario = scenarioLike(order);
  const result = await runScenario(scenario, { peer, repeats: 2, isQuick: false, say: () => {} });
  expect(order).toEqual(['go', 'folkmoot', 'mixed', 'go', 'folkmoot', 'mixed']);
  expect(result.failures).toEqual(['start, N = 3, lan, mixed: no cluster']);
  const [, , line] = tableOf(scenario, result).split('\n');
  expect(line).toBe(
    '| N = 3, lan | delay, ms | 200 (199–≥ 60,000) | 100 | 150 | **0.5** | **0.75** |',
  );
});

it('the benchmark harness writes a section for each benchmark that ran, and keeps the others', async () => {
  const [first, second] = scenarios;
  if (first === undefined || second === undefined) throw new Error('there are no scenarios');
  using folder = temporaryFolder();
  const rows = [
    { caseLabel: 'one', figure: 'RPC ready', samples: { go: [8], folkmoot: [15, 16, 19] } },
  ];
  const result = { repeats: 3, rows, failures: [] };
  const path = await writeDocument(folder.path, { scenario: first, result, environment });
  const cases = ['resident memory', 'proportional memory'].flatMap((figure) =>
    ['N = 1', 'N = 10'].map((caseLabel, index) => ({
      caseLabel,
      figure,
      samples: { folkmoot: [8 + index] },
    })),
  );
  // A single figure would be one wide row.
  expect(pageTableOf(second, { ...result, rows: cases.slice(0, 2) })).toContain(
    '| N = 10 | resident memory, MB | 9 |',
  );
  await writeDocument(folder.path, {
    scenario: second,
    result: { ...result, rows: cases },
    environment: 'Folkmoot 1, 4 cores',
  });
  const both = await readFile(path, 'utf8');
  expect(both).toContain('| one | RPC ready, ms | 8 | 16 (15–19) | **2** |');
  expect(both).toContain('| figure | N = 1 | N = 10 |');
  expect(both).toContain('| resident memory, MB | 8 | 9 |');
  expect(both.split(environment)).toHaveLength(2);
  expect(both).toContain('(`idle`, 3 runs, with Folkmoot 1, 4 cores)');
  await writeDocument(folder.path, { scenario: first, result, environment });
  expect(await readFile(path, 'utf8')).toBe(both);
  const setting = `${environment}. Older sections had another processor.`;
  await writeFile(path, both.replace(`${environment}.`, setting));
  await writeDocument(folder.path, { scenario: first, result, environment: 'Folkmoot 2, 2 cores' });
  const later = await readFile(path, 'utf8');
  expect(later).toContain('(`start`, 3 runs, with Folkmoot 2)');
  expect(later).toContain(setting);
});

it('the benchmark harness parses its arguments, and explains invalid ones', () => {
  const plan = parseBenchArguments(['detection', '--repeats', '3', '--kinds', 'go,folkmoot']);
  expect(plan).toMatchObject({ repeats: 3, kinds: ['go', 'folkmoot'], isForPage: false });
  expect(plan?.scenarios.map(({ name }) => name)).toEqual(['detection']);
  expect(parseBenchArguments(['--help'])).toBeUndefined();
  expect(() => parseBenchArguments(['--page', '--quick'])).toThrow('--page takes no other option');
  expect(() => parseBenchArguments(['tea'])).toThrow('No such scenario: tea.');
  expect(() => parseBenchArguments(['--repeats', '0'])).toThrow('--repeats 0');
  expect(() => parseBenchArguments(['--kinds', 'rust'])).toThrow('--kinds rust');
});

it('the benchmark harness computes medians and percentiles, and prints three significant digits', () => {
  expect([median([3, 1, 2]), median([4, 1, 2, 3])]).toEqual([2, 2.5]);
  expect([percentile([1, 2, 3, 4], 0.5), percentile([5], 0.99)]).toEqual([2, 5]);
  expect([0, 0.01234, 12.34, 12_345.6, Number.NaN].map(numberText)).toEqual([
    '0',
    '0.0123',
    '12.3',
    '12,300',
    '–',
  ]);
});
