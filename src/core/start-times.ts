/**
 * The Lamport times that an engine takes over from earlier processes of its node. They give the start values of the
 * Lamport clocks, and decide which events and queries are too old.
 */

import type { Clocks, EngineOptions } from './options.ts';

type Past = Pick<EngineOptions, 'resume' | 'startClocks'>;

const noPast: Clocks = { memberTime: 0, eventTime: 0, queryTime: 0 };

/** The start value of each Lamport clock. It is at least the value before the restart, so no time is used twice. */
export function startTimes({ resume, startClocks = noPast }: Past): Clocks {
  const resumed: Clocks = resume ?? noPast;
  return {
    memberTime: Math.max(1, resumed.memberTime, startClocks.memberTime),
    eventTime: Math.max(1, resumed.eventTime, startClocks.eventTime),
    queryTime: Math.max(1, resumed.queryTime, startClocks.queryTime),
  };
}

/**
 * Returns the Lamport times before which events and queries are ignored, because they were already seen or came too
 * late. The times in `resume` cover only what the user has seen. The crashed engine may have received more.
 */
export function ignoredBefore({ resume, startClocks }: Past): Clocks {
  return resume ?? startClocks ?? noPast;
}
