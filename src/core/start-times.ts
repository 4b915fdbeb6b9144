/**
 * The Lamport times that an engine inherits from earlier runs of the same node. These times are the start values of the
 * Lamport clocks. They also decide which events and queries are too old.
 */

import type { Clocks, EngineOptions } from './options.ts';

type Past = Pick<EngineOptions, 'resume' | 'startClocks'>;

const noPast: Clocks = { memberTime: 0, eventTime: 0, queryTime: 0 };

/** The start value of each Lamport clock. The clocks continue after a restart, so that Lamport times are not reused. */
export function startTimes({ resume, startClocks = noPast }: Past): Clocks {
  const resumed: Clocks = resume ?? noPast;
  return {
    memberTime: Math.max(1, resumed.memberTime, startClocks.memberTime),
    eventTime: Math.max(1, resumed.eventTime, startClocks.eventTime),
    queryTime: Math.max(1, resumed.queryTime, startClocks.queryTime),
  };
}

/**
 * Returns the Lamport times below which events and queries are ignored. These times keep a restarted engine from
 * delivering the same events and queries again.
 */
export function ignoredBefore({ resume, startClocks }: Past): Clocks {
  return resume ?? startClocks ?? noPast;
}
