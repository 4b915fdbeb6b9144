/** Makes a sequence with a difference smaller, and shows it. */

import type { Comparison } from './comparison.ts';
import type { Batch, Sequence } from './sequences.ts';

export interface Finding {
  readonly before: Batch['before'];
  readonly sequence: Sequence;
  readonly difference: string;
}

/**
 * Leaves out steps for as long as there still is a difference. All candidates of a pass run as one batch: fast-check
 * would try them one by one, with a restart for each.
 */
export async function smallest(comparison: Comparison, finding: Finding): Promise<Finding> {
  const without = { ...finding, before: finding.before.map(() => []) };
  const [alone] = await comparison.run({ before: without.before, sequences: [finding.sequence] });
  let best = alone === undefined ? finding : { ...without, difference: alone };
  for (;;) {
    const sequences = shorter(best.sequence);
    const differences = await comparison.run({ before: best.before, sequences });
    const index = differences.findIndex((difference) => difference !== undefined);
    const [sequence, difference] = [sequences[index], differences[index]];
    if (sequence === undefined || difference === undefined) return best;
    best = { ...best, sequence, difference };
  }
}

/** The sequences with fewer steps, the shortest first: with one or two of them, or without one. */
function shorter(sequence: Sequence): readonly Sequence[] {
  const steps = sequence.flatMap((round) => round.steps);
  const kept = [
    ...steps.map((step) => [step]),
    ...steps.flatMap((step, index) => steps.slice(index + 1).map((other) => [step, other])),
    ...steps.map((step) => steps.filter((other) => other !== step)),
  ];
  return kept
    .filter(({ length }) => length < steps.length)
    .map((some) =>
      sequence.map((round) => ({
        ...round,
        steps: round.steps.filter((one) => some.includes(one)),
      })),
    );
}

export function findingLines({ before, sequence, difference }: Finding): readonly string[] {
  const steps = before.flatMap((ofAgents, round) => [
    ...ofAgents,
    ...(sequence[round]?.steps ?? []),
  ]);
  const lines = steps.map((step) => {
    const request = 'path' in step ? ` ${step.path} ${JSON.stringify(step.body) ?? ''}` : '';
    return `  agent ${step.side + 1}: ${step.method}${request}`;
  });
  return [difference, ...lines];
}
