/** Tells a regression from chance, with a sequential paired t-test. */

import { mean } from './measures.ts';

/** Most flags are chance, and a play costs a second. So a figure can be cleared sooner than it can fail. */
const seeds = { toClear: 5, toFail: 20, max: 60 };
/** In tolerances. A figure that exceeds its tolerance with half of the seeds raises its mean by half of it. */
const meanRise = { toClear: 1 / 4, toFail: 1 / 2 };
/** The usual 2 or 3 would fail by chance, because a run judges dozens of figures, each after every seed. */
const standardErrors = { toClear: 2, toFail: 5 };

export type Verdict = 'alike' | 'worse' | 'undecided';

/**
 * `all` has the later build's figure minus the earlier one's, for each seed so far. The first seed has flagged the
 * figure, and was thus chosen for being bad. So it can prolong the replays, but is no evidence for a failure.
 */
export function verdictOn(all: readonly number[], tolerance: number): Verdict {
  const rises = all.slice(1);
  const [count, rise] = [rises.length, mean(rises)];
  // A broken measurement must not pass.
  if (!Number.isFinite(mean(all))) return 'worse';
  if (count < seeds.toClear) return 'undecided';
  if (rise <= meanRise.toClear * tolerance && mean(all) <= meanRise.toFail * tolerance)
    return 'alike';
  if (count < seeds.toFail) return 'undecided';
  const error = Math.sqrt(mean(rises.map((one) => (one - rise) ** 2)) / (count - 1));
  if (rise > meanRise.toFail * tolerance && rise > standardErrors.toFail * error) return 'worse';
  return count < seeds.max && rise > standardErrors.toClear * error ? 'undecided' : 'alike';
}
