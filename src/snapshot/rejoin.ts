/** Selects the members to contact when this node rejoins the cluster from its snapshot file. */

import type { JoinTarget } from '../core/input.ts';
import type { Address } from '../model/addresses/address.ts';
import { shuffle } from '../utils/random.ts';
import type { Random } from '../utils/random.ts';
import type { SnapshotState } from './snapshot-replay.ts';

/**
 * Lists the members to contact, except `self`. Live members come first. They are shuffled, so that restarting nodes do
 * not all contact the same member. Failed members follow, starting with the most recent failure.
 */
export function rejoinTargets(
  { nodes, failed }: Pick<SnapshotState, 'nodes' | 'failed'>,
  { self, random }: { readonly self: string; readonly random: Random },
): readonly JoinTarget[] {
  const others = (members: ReadonlyMap<string, Address>): JoinTarget[] =>
    Array.from(members, ([name, { ip, port }]) => ({ name, ip, port })).filter(
      ({ name }) => name !== self,
    );
  return [...shuffle(others(nodes), random), ...others(failed).toReversed()];
}
