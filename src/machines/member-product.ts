/** Combines a node's SWIM state and its Serf state into the status that users see. */

import type { NodeFactKind } from '../model/fact.ts';
import { memberStatus } from '../model/member.ts';
import type { MemberState, MemberStatus, NodeState } from '../model/member.ts';
import type { MemberMachineEvent } from './member-machine.ts';

/** A state of `nodeMachine` and the simultaneous state of `memberMachine`. */
export interface MemberPair {
  readonly node: NodeState;
  readonly member: MemberState;
}

/**
 * The combinations of SWIM state and Serf state that can occur, out of 25. A node that is gone for SWIM is also gone
 * for Serf. A node that is up is normally a member. The exception is a pruned member (`none`) that SWIM still knows.
 */
export const reachablePairs: readonly MemberPair[] = [
  { node: 'unknown', member: 'none' },
  // SWIM forgets a failed or left node within a minute, but Serf keeps it for a day.
  { node: 'unknown', member: 'left' },
  { node: 'unknown', member: 'failed' },
  { node: 'alive', member: 'none' },
  { node: 'alive', member: 'alive' },
  { node: 'alive', member: 'leaving' },
  { node: 'suspect', member: 'none' },
  { node: 'suspect', member: 'alive' },
  { node: 'suspect', member: 'leaving' },
  { node: 'failed', member: 'none' },
  { node: 'failed', member: 'left' },
  { node: 'failed', member: 'failed' },
  { node: 'left', member: 'none' },
  { node: 'left', member: 'left' },
  // SWIM saw the node leave. Serf counts it as failed, because the leave intent never arrived.
  { node: 'left', member: 'failed' },
];

/** Whether a member can have this SWIM state and this Serf state at the same time. */
export function isReachable(pair: MemberPair): boolean {
  return reachablePairs.some(({ node, member }) => node === pair.node && member === pair.member);
}

/**
 * The status that users see for a pair of states. `undefined` if Serf does not know the member, which is then hidden
 * from users.
 */
export function statusOf(pair: MemberPair): MemberStatus | undefined {
  return pair.member === 'none' ? undefined : memberStatus(pair.node, pair.member);
}

/**
 * Maps a fact (a recorded change) of `nodeMachine` to an event type of `memberMachine`, if there is one. The engine
 * adds the intent to `node-joined`. The engine also sends `node-updated` when an alive message changes the tags.
 */
export function heardBySerf(fact: NodeFactKind): MemberMachineEvent['type'] | undefined {
  switch (fact) {
    case 'node-joined':
      return 'node-joined';
    case 'node-failed':
    case 'node-left':
      return 'node-gone';
    case 'node-refreshed':
    case 'node-refuted':
    case 'node-suspected':
    case 'suspicion-confirmed':
    case 'node-forgotten':
    case 'name-conflicted':
      return undefined;
    default:
      return fact satisfies never;
  }
}
