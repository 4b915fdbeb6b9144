/** Defines user events as subscribers receive them: raw, or decoded by a definition. */

import type { LamportTime } from '../model/lamport.ts';

/** A user event, sent by this node or another one. */
export interface UserEvent<T = Uint8Array> {
  readonly name: string;
  readonly payload: T;
  /** The Lamport time of the event. It is higher than the time of every event that the sender had received before. */
  readonly time: LamportTime;
  /** Whether the sender allows coalescing. It is always `false` for events that arrive by push/pull. */
  readonly coalesce: boolean;
  /** When this node received the event, in Unix milliseconds. */
  readonly at: number;
}
