/** What `npm run bench -- …` may say. */

import { parseArgs } from 'node:util';
import type { Kind, Scenario } from './scenario.ts';
import { scenarios } from '../scenarios.ts';
import { kindNames } from './table.ts';

export interface BenchArguments {
  readonly scenarios: readonly Scenario[];
  readonly repeats: number;
  readonly isQuick: boolean;
  readonly cases: RegExp | undefined;
  readonly kinds: readonly Kind[] | undefined;
  /** Whether the published part of each scenario is run, and written into BENCHMARKS.md. */
  readonly isForPage: boolean;
}

const allKinds = Object.keys(kindNames) as readonly Kind[];

export const usage = `npm run bench -- [scenario …] [options]

  --repeats <n>      how often each case is run; default 5 (with --quick: 1)
  --cases <regexp>   only cases whose label matches, such as 'N = 30, lan'
  --kinds <list>     only these, such as go,folkmoot
  --quick            small and short, to see that it works
  --page             runs what docs/internals/BENCHMARKS.md shows, and rewrites those sections

Scenarios: ${scenarios.map(({ name }) => name).join(', ')}; all by default.
Results: a table here, and all samples in .cache/bench/<scenario>.json.`;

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
      page: { type: 'boolean', default: false },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (values.help) return undefined;
  if (
    values.page &&
    (values.quick || (values.repeats ?? values.cases ?? values.kinds) !== undefined)
  )
    throw new Error('--page takes no other option: each scenario says what the page shows.');
  const offered = scenarios.filter(({ published }) => !values.page || published !== undefined);
  return {
    scenarios:
      positionals.length === 0 ? offered : positionals.map((name) => scenarioOf(name, offered)),
    repeats: repeatsOf(values.repeats ?? (values.quick ? '1' : '5')),
    isQuick: values.quick,
    cases: values.cases === undefined ? undefined : new RegExp(values.cases),
    kinds: values.kinds?.split(',').map(kindOf),
    isForPage: values.page,
  };
}

function scenarioOf(name: string, offered: readonly Scenario[]): Scenario {
  const scenario = offered.find((candidate) => candidate.name === name);
  if (scenario !== undefined) return scenario;
  const names = offered.map((candidate) => candidate.name).join(', ');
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
