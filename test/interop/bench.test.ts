/** The benchmarks run against a real Go agent. What they measure is in docs/internals/BENCHMARKS.md. */
// @module-tag night
// @module-tag heavy

import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { describeWithPeers } from '../support/machine/peers.ts';

const program = fileURLToPath(new URL('../../bench/run.mjs', import.meta.url));

/** A benchmark says on standard output why it broke off, which the error of `execFile` leaves out. */
function bench(...args: string[]) {
  return promisify(execFile)(process.execPath, [program, ...args]).catch((cause) => {
    throw new Error(`${cause.message}\n${cause.stdout}`, { cause });
  });
}

// Two benchmarks at once can choose the same free port, and one then talks to the other's agent.
const inTurn = { concurrent: false };

// They choose their Go agent themselves.
describeWithPeers(
  'a benchmark',
  () => {
    it('gives a table of Go agents and Folkmoot, with ratios', inTurn, async () => {
      const { stdout } = await bench('join', '--quick', '--kinds', 'go,folkmoot');
      expect(stdout).toMatch(
        /\| N = 3, local \| all see all, ms \|( [\d.,]+ \|){2} \*\*[\d.]+\*\* \|/,
      );
    });

    it('measures the lower bound of a join’s duration', inTurn, async () => {
      const { stdout } = await bench('join', '--quick', '--kinds', 'floor');
      expect(stdout).toMatch(/\| N = 3, local \| all see all, ms \| [\d.,]+ \|/);
    });
  },
  ['debian'],
);

// A change to an internal module can break these benchmarks. They need no Go agent.
it.each([
  ['scale'],
  ['partitions'],
  ['planted'],
  ['stored-follower'],
  ['open-page'],
  ['history'],
  ['large-fleet', '--kinds=folkmoot'],
  ['reload', '--kinds=folkmoot'],
  ['http-checks', '--kinds=folkmoot'],
])('the benchmark %s runs to its end', async (name, ...flags) => {
  const { stdout, stderr } = await bench(name, '--quick', ...flags);
  expect(stdout + stderr).not.toContain('broke off');
  expect(stdout).toMatch(/\| [\d.,]+(?: \([\d.,–]+\))? \|/);
});
