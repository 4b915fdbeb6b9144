/**
 * Estimates the resources that a member uses in an idle cluster. docs/operations/COSTS.md and `folkmoot doctor` use the
 * estimates. `npm run stress -- sizing` compares the constants in this file with measurements of real processes.
 */

import type { ProtocolTiming } from '../../core/options.ts';
import { pushPullIntervalMs } from '../../core/scaling.ts';

export interface ClusterSize {
  readonly members: number;
  /** The number of service instances in the whole cluster. */
  readonly instances: number;
}

export interface IdleCost {
  /** The resident memory of a process that runs only a Folkmoot node. */
  readonly memoryMb: number;
  readonly cpuMsPerMinute: number;
  /** Bytes sent per second, before compression and without IP headers. The node receives the same amount. */
  readonly bytesPerSecond: number;
}

/**
 * The cost of one run of each periodic task. Each cost includes sending one reply, because on average a node answers as
 * many requests as it sends.
 */
const probe = { bytes: 240, cpuMs: 2.4 };
const gossipInterval = { bytes: 28, cpuMs: 0.2 };
const pushPullPerMember = { bytes: 240, cpuMs: 0.03 };

const memoryMb = { base: 98, perMember: 0.0065, perInstance: 0.0011 };

export function idleCost({ members, instances }: ClusterSize, timing: ProtocolTiming): IdleCost {
  // A task with an interval of 0 never runs.
  const rate = (intervalMs: number): number => (intervalMs === 0 ? 0 : 1_000 / intervalMs);
  const perSecond = (what: keyof typeof probe): number =>
    probe[what] * rate(timing.probeIntervalMs) +
    gossipInterval[what] * rate(timing.gossipIntervalMs) +
    pushPullPerMember[what] *
      members *
      rate(pushPullIntervalMs(timing.pushPullIntervalMs, members));
  return {
    memoryMb: memoryMb.base + members * memoryMb.perMember + instances * memoryMb.perInstance,
    cpuMsPerMinute: 60 * perSecond('cpuMs'),
    bytesPerSecond: perSecond('bytes'),
  };
}
