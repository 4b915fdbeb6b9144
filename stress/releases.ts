/** The property of test/interop/released-behaviour, with many more programs. `npm run setup` builds the releases. */

import fc from 'fast-check';

import { Build, describeRegression, regressions } from '../test/comparison/compare.ts';
import { programs } from '../test/comparison/programs.ts';
import { releases } from '../test/support/peer-records.ts';
import { present, releaseOf } from '../test/support/releases.ts';
import { stressScenario } from './support/scenario.ts';

/** A simulated cluster with open HTTP connections stays in memory until its thread ends. */
const programsPerThread = 100;

export default stressScenario({
  about: 'drawn programs do no worse than on the last two releases',
  options: { programs: 300, seed: 1 },
  async run({ programs: numRuns, seed }) {
    const drawn = fc.sample(programs, { seed, numRuns, unbiased: true });
    const lines: string[] = [];
    while (drawn.length > 0) {
      const current = new Build(present);
      const earlier = releases.slice(-2).map((id) => new Build(releaseOf(id).root));
      for (const program of drawn.splice(0, programsPerThread)) {
        for (const release of earlier) {
          const found = (await regressions(program, release, current)).map(describeRegression);
          if (found.length > 0) lines.push(`${found.join('; ')}: ${JSON.stringify(program)}`);
        }
      }
      for (const build of [current, ...earlier]) await build.close();
    }
    return { ok: lines.length === 0, lines: [`${numRuns} programs`, ...lines] };
  },
});
