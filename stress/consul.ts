/** Drawn sequences of registrations, reports, maintenance, restarts and reads get the same answers as from Consul. */

import * as fc from 'fast-check';

import { Comparison } from '../test/support/differential/comparison.ts';
import { batches } from '../test/support/differential/sequences.ts';
import type { Batch } from '../test/support/differential/sequences.ts';
import { findingLines, smallest } from '../test/support/differential/smallest.ts';
import type { Finding } from '../test/support/differential/smallest.ts';
import { stressScenario } from './support/scenario.ts';

/** A difference in a whole agent shows in all sequences of its batch. */
const findingsShownMax = 5;

export default stressScenario({
  about: 'drawn requests get the same answers from two Consul agents and two Folkmoot agents',
  options: {
    sequences: 2_000,
    atOnce: 100,
    seed: 1,
    /** How long answers may differ while a change is on its way. Consul repairs a lost sync within two minutes. */
    settleMs: 150_000,
    /** How many sequences with a difference are made smaller. */
    shrink: 1,
  },
  async run({ sequences, atOnce, seed, settleMs, shrink }) {
    const numRuns = Math.ceil(sequences / atOnce);
    const drawn = await fc.sample(fc.noBias(batches(atOnce)), { seed, numRuns });
    const comparison = new Comparison(settleMs);
    try {
      await comparison.start();
      const findings = await firstFindings(comparison, drawn);
      const { runs, compared } = comparison;
      const lines = [
        `seed ${seed}: ${findings.length} of ${runs} sequences differ; ${compared} pairs of answers were compared`,
      ];
      for (const [index, finding] of findings.slice(0, findingsShownMax).entries()) {
        lines.push(...findingLines(index < shrink ? await smallest(comparison, finding) : finding));
      }
      return { ok: findings.length === 0, ran: compared, lines };
    } finally {
      await comparison[Symbol.asyncDispose]();
    }
  },
});

/** Those of the first batch that has any. */
async function firstFindings(
  comparison: Comparison,
  drawn: readonly Batch[],
): Promise<readonly Finding[]> {
  for (const { before, sequences } of drawn) {
    const differences = await comparison.run({ before, sequences });
    const findings = sequences.flatMap((sequence, index) => {
      const difference = differences[index];
      return difference === undefined ? [] : [{ before, sequence, difference }];
    });
    if (findings.length > 0) return findings;
    console.log(`${comparison.runs} sequences without a difference`);
  }
  return [];
}
