/** The default schedules find typical bugs. `npm run bench -- planted` measures how often. */

import { expect, it } from 'vitest';

import { schedules } from '../../../src/testing/fast-check.ts';
import { draw } from '../../support/runner/draws.ts';
import { seedOr } from '../../support/runner/seed.ts';
import { fails, plantedBugs } from '../../support/simulation/planted-bugs.ts';

it.each(plantedBugs)(
  'three of 100 schedules find a bug, and pass its right twin: $name',
  async (program) => {
    let found = 0;
    for (const schedule of await draw(schedules(program.constraints), {
      seed: seedOr(7),
      numRuns: 100,
    })) {
      if (!(await fails(program, schedule, true))) continue;
      await program.check(schedule, false);
      found += 1;
      if (found === 3) break;
    }
    expect(found).toBe(3);
  },
);
