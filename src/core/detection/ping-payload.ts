/** The payload of acks: the network coordinate of the answering node. */

import { distance } from '../../coordinates/coordinate.ts';
import type { Reads, ViewScope } from '../scopes.ts';

type Scope = ViewScope & Reads<'coordinates'>;

/** The payload of this node's acks. `null` if coordinates are turned off. */
export function ackPayload(ctx: Scope): Uint8Array | null {
  return ctx.coordinates === undefined ? null : ctx.codec.encodeCoordinate(ctx.coordinates.own);
}

/**
 * Handles the coordinate in the ack to a direct ping. An invalid coordinate is counted and ignored, but the ack still
 * proves that the node is alive.
 */
export function takeAckPayload(
  ctx: Scope,
  name: string,
  payload: Uint8Array | null,
  rttMs: number,
): void {
  if (ctx.coordinates === undefined || payload === null || payload.length === 0) return;
  // Ignores a sender that is not a member. A coordinate is deleted only when its member is removed. So the coordinate
  // of a non-member would stay forever.
  if ((ctx.members.get(name)?.memberState ?? 'none') === 'none') return;
  const coordinate = ctx.codec.decodeCoordinate(payload);
  if (coordinate === undefined) return ctx.drop('malformed');
  if (rttMs === 0) ctx.tally.zeroRoundTrips += 1;
  const before = ctx.coordinates.own;
  const verdict = ctx.coordinates.learn(name, coordinate, rttMs / 1_000);
  if (verdict !== 'taken') ctx.note('debug', 'rejected a coordinate', { member: name, verdict });
  else ctx.tally.coordinateMovedMs.add(distance(before, ctx.coordinates.own) * 1_000);
}
