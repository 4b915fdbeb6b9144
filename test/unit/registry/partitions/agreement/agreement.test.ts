/** Checks the rules of `agreement.ts` in every reachable state of small scenarios, and shows that each rule is needed. */
// @module-tag long

import { readFileSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import { compileFunction } from 'node:vm';
import { expect, it } from 'vitest';

interface Scenario {
  readonly ballots: readonly (readonly [epoch: number, round: number, next: string])[];
}

const load = (file: string): Promise<unknown> =>
  import(new URL(`explorer/${file}`, import.meta.url).href);
const { explore } = (await load('explore.mjs')) as {
  explore(
    this: void,
    rules: unknown,
    scenario: Scenario,
    broken?: string,
  ): { trace?: string[]; top?: number };
};
const { scenarios, removals } = (await load('scenarios.mjs')) as {
  scenarios: Record<string, Scenario>;
  removals: Record<string, { scenario: Scenario; from?: string; to?: string; broken?: string }>;
};

const path = new URL(
  '../../../../../src/registry/partitions/agreement/agreement.ts',
  import.meta.url,
);
const source = readFileSync(path, 'utf8');
const timeout = 300_000;

/** The exports of the shipped file, with one text replaced. */
function rulesWith(from = '', to = ''): unknown {
  expect(source).toContain(from);
  const code = stripTypeScriptTypes(source.replace(from, to));
  const names = Array.from(code.matchAll(/^export (?:const|function) (\w+)/gm), ([, name]) => name);
  const body = `${code.replaceAll(/^export /gm, '')}; return { ${names.join()} };`;
  return (compileFunction(body) as () => unknown)();
}

it.for(Object.entries(scenarios))(
  'no read misses a confirmed record, and no epoch has two groups: %s',
  { timeout },
  ([, scenario]) => {
    const { trace, top } = explore(rulesWith(), scenario);
    expect(trace).toBeUndefined();
    // A scenario in which the last move cannot happen would prove nothing.
    expect(top).toBe(Math.max(...scenario.ballots.map(([epoch]) => epoch)) + 1);
  },
);

it.for(Object.entries(removals))(
  'the explorer finds a fault without: %s',
  { timeout },
  ([, { scenario, from, to, broken = '' }]) => {
    const { trace } = explore(rulesWith(from, to), scenario, broken);
    expect(trace?.at(-1)).toMatch(/a read without the record|two groups for one epoch/);
  },
);
