/** The rules that decide which message is newer. The state machines and the engine share them. */

import type { LamportTime } from '../model/lamport.ts';
import type { NodeState } from '../model/member.ts';

/** Whether the received incarnation is higher than the known incarnation, as an alive message requires. */
export function isNewerIncarnation(
  received: { readonly incarnation: number },
  known: { readonly incarnation: number },
): boolean {
  return received.incarnation > known.incarnation;
}

/** Whether a join or leave intent has a higher Lamport time than the member's last accepted intent. */
export function isNewerIntent(
  time: LamportTime,
  known: { readonly statusTime: LamportTime },
): boolean {
  return time > known.statusTime;
}

/** Whether a new join or leave intent should replace `kept`, the intent stored until the node becomes a member. */
export function isLatestIntent(
  intent: { readonly time: LamportTime },
  kept: { readonly time: LamportTime } | undefined,
): boolean {
  return kept === undefined || intent.time > kept.time;
}

/**
 * Whether a node may come back at a new address. This is always allowed after a leave. After a failure, it is allowed
 * only if the failure was long enough ago (`isReclaimable`).
 */
export function mayTakeAddress(state: NodeState, isReclaimable: boolean): boolean {
  return state === 'left' || (state === 'failed' && isReclaimable);
}
