/** The benchmarks run against a real Go agent. What they measure is in docs/internals/BENCHMARKS.md. */
// @module-tag long
// @module-tag heavy

import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { describeWithPeers } from '../support/peers.ts';

const program = fileURLToPath(new URL('../../bench/run.mjs', import.meta.url));

// They choose their Go agent themselves.
describeWithPeers(
  'a benchmark',
  () => {
    it('gives a table of Go agents and Folkmoot, with ratios', async () => {
      const args = [program, 'join', '--quick', '--kinds', 'go,ours'];
      const { stdout } = await promisify(execFile)(process.execPath, args);
      expect(stdout).toMatch(
        /\| N = 3, local \| all see all, ms \|( [\d.,]+ \|){2} \*\*[\d.]+\*\* \|/,
      );
    });

    it('measures the floor of a join', async () => {
      const args = [program, 'join', '--quick', '--kinds', 'floor'];
      const { stdout } = await promisify(execFile)(process.execPath, args);
      expect(stdout).toMatch(/\| N = 3, local \| all see all, ms \| [\d.,]+ \|/);
    });
  },
  ['debian'],
);

// A change to an internal module can break these benchmarks. They need no Go agent.
it.each(['scale', 'simulator', 'partitions'])('the benchmark %s runs to its end', async (name) => {
  const { stdout, stderr } = await promisify(execFile)(process.execPath, [
    program,
    name,
    '--quick',
  ]);
  expect(stdout + stderr).not.toContain('broke off');
  expect(stdout).toMatch(/\| [\d.,]+ \|/);
});
