/** What a scenario gave: every sample, by case, figure and kind. */

import type { Case, Kind, RunContext, Samples, Scenario } from './scenario.ts';
import { spreadOf } from './statistics.ts';
import type { Peer } from '../../test/support/machine/peer-records.ts';

export interface Row {
  readonly caseLabel: string;
  readonly figure: string;
  readonly samples: Partial<Record<Kind, number[]>>;
}

export interface Result {
  readonly repeats: number;
  readonly rows: readonly Row[];
  /** Runs that broke off, and why. */
  readonly failures: readonly string[];
}

export interface RunOptions {
  readonly peer: Peer;
  readonly repeats: number;
  readonly isQuick: boolean;
  readonly cases?: RegExp | undefined;
  readonly kinds?: readonly Kind[] | undefined;
  readonly say: (line: string) => void;
}

/**
 * Runs the scenario: each case as often as is wanted, and each time with every kind, because the
 * machine is a different one from minute to minute.
 */
export async function runScenario(scenario: Scenario, options: RunOptions): Promise<Result> {
  const rows = new Map<string, Row>();
  const failures: string[] = [];
  const run = async (plan: RunContext): Promise<void> => {
    const { kind, case: testCase } = plan;
    const label = `${scenario.name}, ${testCase.label}, ${kind}`;
    try {
      const samples = await scenario.run(plan);
      for (const [figure, values] of Object.entries(samples)) {
        const row = rowOf(rows, testCase, figure);
        (row.samples[kind] ??= []).push(...[values].flat());
      }
      options.say(`${label}: ${describe(samples)}`);
    } catch (error) {
      const text = error instanceof Error ? error.message : String(error);
      failures.push(`${label}: ${text.split('\n', 1)[0]}`);
      options.say(`${label} broke off: ${text}`);
    }
  };
  for (const plans of rounds(scenario, options)) {
    if (scenario.isConcurrent) await Promise.all(plans.map(run));
    else for (const plan of plans) await run(plan);
  }
  return { repeats: options.repeats, rows: inOrder(scenario, [...rows.values()]), failures };
}

/** Yields the runs of each repeat of each case: one run for each kind. */
function* rounds(
  scenario: Scenario,
  { peer, repeats, isQuick, cases = /./, kinds }: RunOptions,
): Generator<readonly RunContext[]> {
  const wanted = (isQuick ? scenario.quickCases : scenario.cases).filter(({ label }) =>
    cases.test(label),
  );
  for (const testCase of wanted) {
    for (let repeat = 0; repeat < repeats; repeat++) {
      yield scenario.kinds
        .filter((kind) => kinds?.includes(kind) ?? true)
        .map((kind) => ({ peer, kind, case: testCase, isQuick }));
    }
  }
}

function rowOf(rows: Map<string, Row>, { label }: Case, figure: string): Row {
  const key = `${label}\n${figure}`;
  const row = rows.get(key) ?? { caseLabel: label, figure, samples: {} };
  rows.set(key, row);
  return row;
}

/** By case, then as the scenario lists its figures. */
function inOrder({ figures }: Scenario, rows: readonly Row[]): readonly Row[] {
  const labels = [...new Set(rows.map(({ caseLabel }) => caseLabel))];
  const names = Object.keys(figures);
  const place = (row: Row): number =>
    labels.indexOf(row.caseLabel) * names.length + names.indexOf(row.figure);
  return [...rows].sort((a, b) => place(a) - place(b));
}

function describe(samples: Samples): string {
  const text = (value: number): string => value.toFixed(value < 10 ? 2 : 0);
  const parts = Object.entries(samples).map(([figure, values]) => {
    const { median, min, max, count } = spreadOf([values].flat());
    return `${figure} ${text(median)}${count === 1 ? '' : ` (${text(min)}–${text(max)})`}`;
  });
  return parts.join('; ');
}
