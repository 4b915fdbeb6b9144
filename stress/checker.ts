/** The checker of `test/checker` for a long time, on all its subjects at once. docs/internals/TESTING.md describes it. */

import { check } from '../test/checker/check.ts';
import type { Outcome } from '../test/checker/check.ts';
import { parseScript } from '../test/checker/script.ts';
import { subjects as known } from '../test/checker/subjects/index.ts';
import { stressScenario, tableLines } from './support/scenario.ts';

export default stressScenario({
  about:
    'owners and readers under drawn faults: do they agree, and does nobody lose a live instance?',
  options: {
    subjects: Object.keys(known).join(),
    minutes: 10,
    seed: 1,
    script: '',
    shrinkMinutes: 2,
  },
  async run({ subjects, minutes, seed, script, shrinkMinutes }) {
    const names = subjects.split(',');
    for (const name of names) {
      if (!Object.hasOwn(known, name))
        throw new Error(
          `There is no subject '${name}': there are ${Object.keys(known).join(', ')}.`,
        );
      const missing = known[name]?.missing;
      if (missing !== undefined)
        throw new Error(`${name} cannot be checked (npm run setup): ${missing}`);
    }
    const options = {
      seed,
      durationMs: minutes * 60_000,
      script: script === '' ? undefined : parseScript(script),
      shrinkMs: shrinkMinutes * 60_000,
    };
    const outcomes = await Promise.all(
      names.map(async (name) => {
        const outcome = await check(name, options);
        // At once, because the other subjects may run for a long time yet.
        for (const line of outcome.failure) console.log(line);
        return [name, outcome] as const;
      }),
    );
    const head = [
      'subject',
      'rounds',
      'calls',
      'faults',
      'violated',
      'faults by kind',
      'losses that are allowed',
    ];
    return {
      ok: outcomes.every(([, { failure }]) => failure.length === 0),
      ran: Math.min(...outcomes.map(([, { rounds }]) => rounds)),
      lines: tableLines(
        head,
        outcomes.map(([name, outcome]) => [name, ...cellsOf(outcome)]),
      ),
    };
  },
});

function cellsOf({
  rounds,
  calls,
  faults,
  allowed,
  failure,
}: Outcome): readonly (string | number)[] {
  const total = [...faults.values()].reduce((sum, count) => sum + count, 0);
  return [rounds, calls, total, failure.length > 0 ? 'YES' : 'no', listed(faults), listed(allowed)];
}

function listed(counts: ReadonlyMap<string, number>): string {
  return (
    [...counts]
      .map(([name, count]) => `${name}: ${count}`)
      .toSorted()
      .join(', ') || 'none'
  );
}
