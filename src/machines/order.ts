/** The rules that decide which message is newer. The state machines and the engine share them. */

import type { LamportTime } from '../model/lamport.ts';
import type { NodeState } from '../model/member.ts';

/** Whether an alive message has a higher incarnation than the known one. Only a node itself raises its incarnation. */
export function isNewerIncarnation(
  received: { readonly incarnation: number },
  known: { readonly incarnation: number },
): boolean {
  return received.incarnation > known.incarnation;
}

/** Whether a join or leave intent is later than the last accepted intent. Only then is it accepted. */
export function isNewerIntent(
  time: LamportTime,
  known: { readonly statusTime: LamportTime },
): boolean {
  return time > known.statusTime;
}

/** Whether an intent is later than the one stored for a node that is not a member yet. Only the latest is kept. */
export function isLatestIntent(
  intent: { readonly time: LamportTime },
  kept: { readonly time: LamportTime } | undefined,
): boolean {
  return kept === undefined || intent.time > kept.time;
}

/**
 * Whether a failed or left node may return at another address. `isReclaimable` means that the node failed so long ago
 * that its name is free.
 */
export function mayTakeAddress(state: NodeState, isReclaimable: boolean): boolean {
  return state === 'left' || (state === 'failed' && isReclaimable);
}
