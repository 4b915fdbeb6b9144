/** The example of a property test of a user's code: it passes, and finds the fault that is planted in it. */
// @module-tag long

import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';

const example = fileURLToPath(new URL('../../../examples/leader-election.mjs', import.meta.url));

function run(...args: string[]) {
  return spawnSync(process.execPath, [example, ...args], { encoding: 'utf8' });
}

it('the example’s property holds for the correct leader election', () => {
  expect(run()).toMatchObject({ status: 0, stdout: expect.stringMatching(/^One leader after/) });
});

it('the example’s property reports the minimal schedule that reveals the planted fault', () => {
  const { status, stderr } = run('--fault');
  expect(status).toBe(1);
  expect(stderr).toMatch(/seed: -?\d+, path: "/);
  // One server is taken for dead for a while, and that is all.
  expect(stderr).toMatch(
    /Counterexample: \[5 servers; n1 is cut off from the others; \d+ s pass \(seed \d+\)\]/,
  );
});
