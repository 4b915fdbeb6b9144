/** What `npm run bench -- …` may say. */

import { parseArgs } from 'node:util';
import type { Kind, Scenario } from './scenario.ts';
import { scenarios } from './scenarios.ts';
import { kindNames } from './table.ts';

export interface BenchArguments {
  readonly scenarios: readonly Scenario[];
  readonly repeats: number;
  readonly isQuick: boolean;
  readonly cases: RegExp | undefined;
  readonly kinds: readonly Kind[] | undefined;
  /** Whether the pages and their plots are written. */
  readonly isWritten: boolean;
  /** Nothing is run: the pages are written from what earlier runs have left in `.cache/bench`. */
  readonly isFromCache: boolean;
}

const allKinds = Object.keys(kindNames) as readonly Kind[];

export const usage = `npm run bench -- [scenario …] [options]

  --repeats <n>      how often each case is run; default 5 (with --quick: 1)
  --cases <regexp>   only cases whose label matches, such as 'N = 30, lan'
  --kinds <list>     only these, such as go,ours
  --quick            small and short, to see that it works; writes no page
  --no-write         leaves the pages as they are
  --from-cache       runs nothing: writes the pages from the last results of these scenarios

Scenarios: ${scenarios.map(({ name }) => name).join(', ')}; all by default.
Results: a table here, .cache/bench/<scenario>.json, docs/internals/BENCHMARKS.md and docs/internals/benchmarks.`;

/** `undefined`: it asks for help. Throws an `Error` that says what is wrong. */
export function parseBenchArguments(args: readonly string[]): BenchArguments | undefined {
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      repeats: { type: 'string' },
      cases: { type: 'string' },
      kinds: { type: 'string' },
      quick: { type: 'boolean', default: false },
      'no-write': { type: 'boolean', default: false },
      'from-cache': { type: 'boolean', default: false },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (values.help) return undefined;
  return {
    scenarios: positionals.length === 0 ? scenarios : positionals.map(scenarioOf),
    repeats: repeatsOf(values.repeats ?? (values.quick ? '1' : '5')),
    isQuick: values.quick,
    cases: values.cases === undefined ? undefined : new RegExp(values.cases),
    kinds: values.kinds?.split(',').map(kindOf),
    isFromCache: values['from-cache'],
    isWritten: !values.quick && !values['no-write'],
  };
}

function scenarioOf(name: string): Scenario {
  const scenario = scenarios.find((candidate) => candidate.name === name);
  if (scenario !== undefined) return scenario;
  const names = scenarios.map((candidate) => candidate.name).join(', ');
  throw new Error(`No such scenario: ${name}. There are ${names}.`);
}

function repeatsOf(text: string): number {
  const repeats = Number(text);
  if (Number.isInteger(repeats) && repeats > 0) return repeats;
  throw new Error(`--repeats ${text}: give a whole number from 1 on.`);
}

function kindOf(text: string): Kind {
  const kind = allKinds.find((candidate) => candidate === text);
  if (kind !== undefined) return kind;
  throw new Error(`--kinds ${text}: give some of ${allKinds.join(', ')}, with commas between.`);
}
