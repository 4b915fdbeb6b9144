/**
 * What an engine takes over from earlier processes of its node: the start values of its clocks, and the times before
 * which events and queries count as old.
 */

import type { Clocks, EngineOptions } from './options.ts';

type Past = Pick<EngineOptions, 'resume' | 'startClocks'>;

const noPast: Clocks = { memberTime: 0, eventTime: 0, queryTime: 0 };

/** The start of each clock: never lower than before, so that no Lamport time is used twice. */
export function startTimes({ resume, startClocks = noPast }: Past): Clocks {
  const resumed: Clocks = resume ?? noPast;
  return {
    memberTime: Math.max(1, resumed.memberTime, startClocks.memberTime),
    eventTime: Math.max(1, resumed.eventTime, startClocks.eventTime),
    queryTime: Math.max(1, resumed.queryTime, startClocks.queryTime),
  };
}

/**
 * Events and queries before these times are ignored, because the user has already seen them or they came too late. A
 * checkpoint counts only what the user has seen, which may be less than what the crashed engine had received.
 */
export function ignoredBefore({ resume, startClocks }: Past): Clocks {
  return resume ?? startClocks ?? noPast;
}
