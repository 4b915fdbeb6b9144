/** Starts work that outlives the request in which a program happens to start it, such as a node or a follower. */

import { channel } from 'node:diagnostics_channel';

import { withoutDeadline } from './deadline.ts';

export const backgroundChannel = 'folkmoot.background';

const starts = channel(backgroundChannel);

/** The message of {@link backgroundChannel}. A tracer replaces `work` with a function that leaves the current trace. */
export interface BackgroundStart<T = unknown> {
  work: () => T;
}

/** Runs `work` outside the deadline and the trace of the current request. */
export function inBackground<T>(work: () => T): T {
  const start: BackgroundStart<T> = { work };
  starts.publish(start);
  return withoutDeadline(start.work);
}
