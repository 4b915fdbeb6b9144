/** How often a drawn schedule finds a bug in a user's program, and what a run and the shrinking cost. */

import * as fc from 'fast-check';

import { schedules } from '../../src/testing/fast-check.ts';
import { runDetailsOf } from '../../test/support/runner/draws.ts';
import type { Schedule } from '../../src/testing/fast-check.ts';
import { fails, plantedBugs } from '../../test/support/simulation/planted-bugs.ts';
import type { PlantedBug } from '../../test/support/simulation/planted-bugs.ts';
import { numberText } from '../harness/numbers.ts';
import type { Result } from '../harness/results.ts';
import type { Case, Scenario } from '../harness/scenario.ts';
import { median } from '../harness/statistics.ts';

const cases = plantedBugs.map(({ name }): Case => ({ label: name, nodes: 3, profile: 'lan' }));

const figures = {
  'found, of 100': { unit: '', better: 'higher' },
  'twin fails, of 100': { unit: '', better: 'lower' },
  'CPU ms of a run': { unit: '', better: 'lower' },
  'runs to shrink': { unit: '', better: 'lower' },
} as const;

export const planted: Scenario = {
  name: 'planted',
  title: 'Planted bugs',
  about:
    'Each program has three simulated servers, one bug, and a twin without it. Both play 100 fresh `schedules` in each run. The first two figures are means.',
  published: { repeats: 5 },
  kinds: ['folkmoot'],
  figures,
  cases,
  quickCases: cases.slice(0, 1),
  table: tableOf,
  async run({ case: { label }, isQuick }) {
    const program = plantedBugs.find(({ name }) => name === label) as PlantedBug;
    const drawn = await fc.sample(schedules(program.constraints), { numRuns: isQuick ? 5 : 100 });
    const found = await percentFailing(program, drawn, true);
    const before = process.cpuUsage();
    const twinFails = await percentFailing(program, drawn, false);
    const { user, system } = process.cpuUsage(before);
    return {
      'found, of 100': found,
      'twin fails, of 100': twinFails,
      'CPU ms of a run': (user + system) / 1_000 / drawn.length,
      'runs to shrink': await runsToShrink(program),
    };
  },
};

async function percentFailing(
  program: PlantedBug,
  drawn: readonly Schedule[],
  hasBug: boolean,
): Promise<number> {
  let count = 0;
  for (const schedule of drawn) count += Number(await fails(program, schedule, hasBug));
  return (100 * count) / drawn.length;
}

async function runsToShrink(program: PlantedBug): Promise<number> {
  let runs = 0;
  const property = fc.property(schedules(program.constraints), (schedule) => {
    runs += 1;
    return program.check(schedule, true);
  });
  const { failed, numRuns } = await runDetailsOf(property, { numRuns: 1_000 });
  if (!failed) throw new Error('no schedule has found the bug');
  return runs - numRuns;
}

function tableOf({ rows }: Result): string {
  const names = Object.keys(figures);
  const cellOf = (label: string, name: string): string => {
    const row = rows.find(({ caseLabel, figure }) => caseLabel === label && figure === name);
    const samples = row?.samples.folkmoot ?? [];
    // A median would hide a twin that fails in one run.
    const mean = samples.reduce((sum, one) => sum + one, 0) / samples.length;
    return numberText(name.endsWith('of 100') ? mean : Math.round(median(samples)));
  };
  const labels = [...new Set(rows.map(({ caseLabel }) => caseLabel))];
  return [
    ['bug', ...names.map((name, at) => (at === 0 ? `${name} ↑` : name))],
    ['---', ...names.map(() => '--:')],
    ...labels.map((label) => [label, ...names.map((name) => cellOf(label, name))]),
  ]
    .map((cells) => `| ${cells.join(' | ')} |`)
    .join('\n');
}
