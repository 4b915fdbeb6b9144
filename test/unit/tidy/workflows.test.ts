/** The parallel jobs of the CI workflow together run all that `.ci/run` runs. */

import { readFileSync } from 'node:fs';

import { expect, it } from 'vitest';
import { parse } from 'yaml';

const root = new URL('../../../', import.meta.url);
// The scripts that run before `npm ci` have no types.
const { stages } = await import(new URL('scripts/test-stages.mjs', root).href);

it('the CI workflow has a job for the checks, and one for each stage of the tests', () => {
  const { jobs } = parse(readFileSync(new URL('.github/workflows/ci.yml', root), 'utf8'));
  expect(jobs.test.strategy.matrix.stage).toEqual(['checks', ...Object.keys(stages)]);
});
