/** Defines the user events that subscribers receive. The payload is raw, or decoded by the event's codec or schema. */

import type { LamportTime } from '../model/members/lamport.ts';

/** A user event, sent by this node or another one. */
export interface UserEvent<T = Uint8Array> {
  readonly name: string;
  readonly payload: T;
  /** The event's Lamport time. It is higher than the time of every event that the sender had already seen. */
  readonly time: LamportTime;
  /**
   * Whether a newer event with the same name may replace this event. Always `false` for an event that this node
   * received in a push/pull sync.
   */
  readonly coalesce: boolean;
  /** When this node received the event, in Unix milliseconds. */
  readonly at: number;
}
