/** Samples as scenarios make them. */

/** What was done several times, by figure. */
export function gathered(
  runs: readonly Readonly<Record<string, number>>[],
): Record<string, number[]> {
  const all: Record<string, number[]> = {};
  for (const run of runs) {
    for (const [figure, value] of Object.entries(run)) (all[figure] ??= []).push(value);
  }
  return all;
}
