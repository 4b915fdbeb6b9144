/** Defines user events as subscribers receive them: with a raw payload, or decoded by the event's codec or schema. */

import type { LamportTime } from '../model/lamport.ts';

/** A user event, sent by this node or another one. */
export interface UserEvent<T = Uint8Array> {
  readonly name: string;
  readonly payload: T;
  /** The event's Lamport time. It is higher than that of all events that the sender had seen before sending. */
  readonly time: LamportTime;
  /** Whether a newer event of the same name may replace this event. `false` for events from a push/pull sync. */
  readonly coalesce: boolean;
  /** When this node received the event, in Unix milliseconds. */
  readonly at: number;
}
