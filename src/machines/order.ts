/** The rules that decide which message is newer. The state machines and the engine share them. */

import type { LamportTime } from '../model/members/lamport.ts';
import type { NodeState } from '../model/members/member.ts';

/** Whether the received incarnation is higher than the known incarnation. An alive message must pass this test. */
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

/**
 * Whether a new join or leave intent should replace the stored intent `buffered`. An intent is stored if it arrives before
 * its node becomes a member.
 */
export function isLatestIntent(
  intent: { readonly time: LamportTime },
  buffered: { readonly time: LamportTime } | undefined,
): boolean {
  return buffered === undefined || intent.time > buffered.time;
}

/**
 * Whether a node may come back at a new address. A node that has left may always do so. A failed node may do so only if
 * `isReclaimable` is true, which means that enough time has passed since the failure.
 */
export function mayTakeAddress(state: NodeState, isReclaimable: boolean): boolean {
  return state === 'left' || (state === 'failed' && isReclaimable);
}
