/** Defines user events as subscribers receive them: with a raw payload, or decoded by the event's codec or schema. */

import type { LamportTime } from '../model/lamport.ts';

/** A user event, sent by this node or another one. */
export interface UserEvent<T = Uint8Array> {
  readonly name: string;
  readonly payload: T;
  /** The Lamport time of the event. It is higher than the time of every event that the sender had received before. */
  readonly time: LamportTime;
  /** Whether a newer event of the same name may replace this one. Always `false` if it arrived by push/pull. */
  readonly coalesce: boolean;
  /** When this node received the event, in Unix milliseconds. */
  readonly at: number;
}
