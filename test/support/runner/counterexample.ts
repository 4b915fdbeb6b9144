/** What a property that fails prints, and how its smallest counterexample is tried again. */

import { relative } from 'node:path';
import * as fc from 'fast-check';
import type { RunDetails } from 'fast-check';
import { TestRunner, expect } from 'vitest';

import { casesPercent } from './cases.ts';
import { seedOr } from './seed.ts';

/** Where properties are drawn from, unless `FOLKMOOT_SEED` says otherwise. */
const seedDefault = 20_250_601;

/**
 * The one case to try, as a path into what fast-check draws and shrinks from the seed.
 * @throws Error for what is no path
 */
function pathAskedFor(): string | undefined {
  const path = process.env['FOLKMOOT_PATH'];
  if (path === undefined || /^\d+(:\d+)*$/.test(path)) return path;
  throw new Error(
    `FOLKMOOT_PATH is ${JSON.stringify(path)}: copy it from the failure, as in FOLKMOOT_PATH=12:0:3`,
  );
}

const path = pathAskedFor();

/** How every property is checked. */
export const settings = {
  seed: seedOr(seedDefault),
  ...(path === undefined ? {} : { path, endOnFailure: true }),
};

fc.installGlobalPlugin(() => ({ onAllRunsComplete: report }));
// Behind a path fast-check would go on with the cases that follow.
if (path !== undefined) fc.installGlobalPlugin(onlyFirstCase);

function onlyFirstCase(): fc.PluginInstance<unknown> {
  let isFirst = true;
  return {
    decorateRun: (run) => (value, context) => {
      if (!isFirst) return new fc.PreconditionFailure(true);
      isFirst = false;
      return run(value, context);
    },
  };
}

/** Checks what only all cases together can show. A replay and a quick run have too few, and are not asked. */
export function expectOverall(check: () => void): void {
  if (path === undefined && casesPercent >= 100) check();
}

/** Notes the seed and the number of cases on the current test, for the summary of `npm run test:property`. */
function countCases({ numRuns, seed }: RunDetails<unknown>): void {
  const meta = (TestRunner.getCurrentTest()?.meta ?? {}) as { cases?: number; seed?: number };
  meta.cases = (meta.cases ?? 0) + numRuns;
  meta.seed = seed;
}

function report(run: RunDetails<unknown>): void {
  countCases(run);
  if (!run.failed) return;
  const { counterexample, counterexamplePath, errorInstance, numRuns, numShrinks, seed } = run;
  // Too many cases were left out, or it was interrupted: there is nothing to replay, and fast-check reports it.
  if (counterexamplePath === null) return;
  const shown = (counterexample as readonly unknown[]).map((value) => fc.stringify(value));
  const lines = [
    `the property does not hold (seed ${seed}, case ${numRuns}, made smaller ${numShrinks} times)`,
    '',
    'Smallest counterexample:',
    ...shown,
    '',
    'Replay exactly it:',
    replayCommand(seed, counterexamplePath),
    '',
  ];
  const error = new Error(lines.join('\n'), { cause: withoutData(errorInstance) });
  // So that the test is shown, and not this line.
  Error.captureStackTrace(error, report);
  throw error;
}

/** A simulation's error has its trace as text and as data, and Vitest would print both. */
function withoutData(error: unknown): unknown {
  if (!(error instanceof Error) || error.name !== 'SimulationError') return error;
  const { message, stack } = error;
  return Object.assign(new Error(message), { stack });
}

/** A line for a shell. */
function replayCommand(seed: number, to: string): string {
  const { testPath = '' } = expect.getState();
  const file = relative(process.cwd(), testPath);
  const name = `^${nameOf(TestRunner.getCurrentTest())}$`;
  return `FOLKMOOT_SEED=${seed} FOLKMOOT_PATH=${to} npx vitest run ${quoted(file)} -t ${quoted(name)}`;
}

/** The name of a test after those of its groups, as a pattern that matches nothing else. */
function nameOf(task: { readonly name: string; readonly suite?: object } | undefined): string {
  if (task === undefined) return '';
  const own = task.name.replaceAll(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`);
  const group = nameOf(task.suite as typeof task | undefined);
  return group === '' ? own : `${group} ${own}`;
}

/** As one word of a POSIX shell. */
function quoted(text: string): string {
  return /^[\w./-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;
}
