/**
 * Combines the two views of a server, SWIM's node and Serf's member, into the status that users
 * see.
 */

import type { NodeFactKind } from '../model/fact.ts';
import { memberStatus } from '../model/member.ts';
import type { MemberState, MemberStatus, NodeState } from '../model/member.ts';
import type { MemberMachineEvent } from './member-machine.ts';

/** The states of both machines at one time. */
export interface MemberPair {
  readonly node: NodeState;
  readonly member: MemberState;
}

/**
 * The pairs of states that can occur, out of 25. A node that is gone for SWIM is also gone for Serf. A node that is up
 * is a member, unless its record was pruned (`none`) while SWIM still knows the node.
 */
export const reachablePairs: readonly MemberPair[] = [
  { node: 'unknown', member: 'none' },
  // SWIM forgets gone nodes within a minute, Serf keeps them for a day.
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
  // The node left by SWIM's rules, but its leave intent was not received, so Serf counts it as
  // failed.
  { node: 'left', member: 'failed' },
];

/** Whether the machines can be in these two states at once. */
export function isReachable(pair: MemberPair): boolean {
  return reachablePairs.some(({ node, member }) => node === pair.node && member === pair.member);
}

/**
 * The status that users see for a pair. `undefined` if Serf does not know the member; users then do not see the member
 * at all.
 */
export function statusOf(pair: MemberPair): MemberStatus | undefined {
  return pair.member === 'none' ? undefined : memberStatus(pair.node, pair.member);
}

/**
 * The event for the member machine that follows from a fact of the node machine, if any. The engine adds the intent to
 * `node-joined`. It also sends `node-updated` when an alive message changes the tags.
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
