/** A user's test with a fixed seed keeps the schedules that it had in 0.13.0. */
// @module-tag long
// @module-tag cpu

import fc from 'fast-check';
import { expect, it } from 'vitest';

import { faults, schedules } from '../../src/testing/fast-check.ts';
import type { ScheduleConstraints } from '../../src/testing/fast-check.ts';
import { importFrom, releaseOf } from '../support/machine/releases.ts';
import { seedOr } from '../support/runner/seed.ts';

const current = { faults, schedules };
const seed = seedOr(7);

it
  .skipIf(!releaseOf('0.13.0').isReady)
  .each<ScheduleConstraints>([
    {},
    { nodes: ['a', 'b', 'c'], kinds: ['cut', 'crash', 'stop', 'add'], actions: ['write'] },
  ])('a seed draws and shrinks as in 0.13.0, with %j', async (constraints) => {
  const casesOf = (version: typeof current): readonly string[] => {
    const tried: string[] = [];
    const failsLate = fc.property(version.schedules(constraints), (schedule) => {
      const text = String(schedule);
      return tried.push(text) < 1_000 || !/crashes.*(?:cut off|reaches)/.test(text);
    });
    expect(fc.check(failsLate, { seed, numRuns: 2_000 }).numShrinks).toBeGreaterThan(0);
    const single = fc.sample(version.faults(['a', 'b', 'c'], constraints), { seed, numRuns: 100 });
    return [...tried, JSON.stringify(single)];
  };
  expect(casesOf(current)).toEqual(casesOf(await importFrom('0.13.0', 'testing/fast-check.js')));
});
