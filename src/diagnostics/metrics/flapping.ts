/** The sample of the metric `folkmoot_members_flapping`. */

import type { Sample } from './metric.ts';
import type { Reading } from './reading.ts';

/** A member that fails this often in this time is flapping. One failure may be a restart. */
const [failuresMin, withinMs] = [3, 15 * 60_000];

export function flappingMembers({ members, failuresWithin }: Reading): readonly Sample[] {
  const counts = new Map<string, number>();
  for (const name of failuresWithin(withinMs)) counts.set(name, (counts.get(name) ?? 0) + 1);
  const flapping = members.filter(
    ({ name, status }) => status !== 'left' && (counts.get(name) ?? 0) >= failuresMin,
  );
  return [{ labels: [], value: flapping.length }];
}
