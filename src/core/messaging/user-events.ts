/** Handles user events. Each new event is passed to the user, stored for replay, and rebroadcast. */

import type { ErrorRecord } from '../../model/error.ts';
import type { UserEventMessage } from '../../model/serf-message.ts';
import { userEventBytesHardMax } from '../../model/message-bounds.ts';
import { broadcastBytesMax } from '../bounds.ts';
import type { Context } from '../context.ts';
import { gossipBytesMax } from '../gossip/gossip.ts';
import { broadcastEvent } from '../gossip/passive-acks.ts';

/**
 * Handles a user event.
 * @returns whether the event is new and must be rebroadcast
 */
export function handleUserEvent(ctx: Context, event: UserEventMessage): boolean {
  const { time, name, payload, coalesce } = event;
  if (name.length + (payload?.length ?? 0) > broadcastBytesMax(ctx)) {
    ctx.drop('too-large');
    return false;
  }
  if (!ctx.eventClock.accepts(time)) {
    ctx.drop('bad-time');
    return false;
  }
  ctx.eventClock.witness(time);
  if (!ctx.events.add(time, { name, payload }, ctx.eventClock.time)) return false;
  const received = { time, name, payload: payload ?? new Uint8Array(0), coalesce, at: ctx.now };
  ctx.outputs.push({ kind: 'user-event', event: received });
  return true;
}

/** Handles a user event from another node. If a join with `ignoreOld` is running, queues the event for later. */
export function receiveUserEvent(
  ctx: Context,
  event: UserEventMessage,
  settle: (isNew: boolean) => void,
): void {
  if (!ctx.heldEvents.isHolding) settle(handleUserEvent(ctx, event));
  else if (!ctx.heldEvents.hold(event, settle)) ctx.drop('overload');
}

/** Handles the user events that `receiveUserEvent` has queued during a join. Call this when the join has ended. */
export function releaseHeldEvents(ctx: Context): void {
  for (const { event, settle } of ctx.heldEvents.joinEnded()) settle(handleUserEvent(ctx, event));
}

/** A user event that this node is asked to send. */
export interface UserEventRequest {
  readonly name: string;
  readonly payload: Uint8Array;
  /** Whether receivers may skip this event in favour of a later event with the same name. */
  readonly coalesce: boolean;
}

/**
 * Sends a user event to all members, including this node.
 * @returns the event's Lamport time, or an error if the event was not sent
 */
export function sendUserEvent(ctx: Context, request: UserEventRequest): ErrorRecord | number {
  const time = ctx.eventClock.time;
  const { name, payload, coalesce } = request;
  const event: UserEventMessage = { kind: 'user-event', time, name, payload, coalesce };
  const encoded = ctx.codec.encodeSerf(event);
  const bytesMax = Math.min(
    ctx.options.userEventBytesMax,
    userEventBytesHardMax,
    gossipBytesMax(ctx),
  );
  // Refuse an event that is too large for a packet, because it would stay in the gossip queue forever.
  if (encoded.length > bytesMax) return eventTooLarge(ctx, encoded.length, bytesMax);
  ctx.eventClock.increment();
  handleUserEvent(ctx, event);
  broadcastEvent(ctx, encoded, ctx.eventCopies.remember(encoded));
  return time;
}

function eventTooLarge(ctx: Context, bytes: number, bytesMax: number): ErrorRecord {
  const limit = bytesMax < gossipBytesMax(ctx) ? 'userEventBytesMax' : 'packetBytesMax';
  const raise = bytesMax < userEventBytesHardMax ? `, or raise ${limit}` : '';
  return {
    code: 'ERR_EVENT_SIZE',
    message: `the event takes ${bytes} bytes encoded, and at most ${bytesMax} can be gossiped: shorten name or payload, or send a reference to the data${raise}`,
    details: { bytes, bytesMax },
  };
}
