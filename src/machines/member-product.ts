/** Combines a node's SWIM state and its Serf state into the status that users see. */

import type { NodeFactKind } from '../model/members/fact.ts';
import { memberStatus } from '../model/members/member.ts';
import type { MemberState, MemberStatus, NodeState } from '../model/members/member.ts';
import type { MemberMachineEvent } from './member-machine.ts';

/** The two states that one member has at the same time: in `nodeMachine` (SWIM) and in `memberMachine` (Serf). */
export interface MemberPair {
  readonly node: NodeState;
  readonly member: MemberState;
}

/**
 * The combinations of SWIM state and Serf state that can occur. If a node has failed or left in SWIM, the node is also
 * gone in Serf. If a node is alive or suspect in SWIM, Serf normally lists the node as a member. The exception is a
 * forced leave with `prune`, which changes the Serf state of a running node to `none`.
 */
export const reachablePairs: readonly MemberPair[] = [
  { node: 'unknown', member: 'none' },
  // After a node has failed or left, SWIM forgets the node within a minute. Serf keeps the node for a day.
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
  // SWIM saw the node leave. Serf counts the node as failed, because the leave intent never arrived.
  { node: 'left', member: 'failed' },
];

/** Whether a member can have this SWIM state and this Serf state at the same time. */
export function isReachable(pair: MemberPair): boolean {
  return reachablePairs.some(({ node, member }) => node === pair.node && member === pair.member);
}

/** Combines the SWIM and Serf states into the status that users see; `undefined` if Serf does not list the member. */
export function statusOf(pair: MemberPair): MemberStatus | undefined {
  return pair.member === 'none' ? undefined : memberStatus(pair.node, pair.member);
}

/**
 * Translates a change in `nodeMachine` (SWIM) into an event type for `memberMachine` (Serf). Returns `undefined` if
 * Serf needs no event.
 *
 * If a join or leave intent is stored for the node, the caller must add that intent to the event `node-joined`. The
 * caller must also send `node-updated` when the node's tags change.
 */
export function serfEventTypeOf(fact: NodeFactKind): MemberMachineEvent['type'] | undefined {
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
