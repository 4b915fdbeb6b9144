/** Where the current build is worse than a release on purpose. */

import type { Regression } from './compare.ts';

interface Trade {
  readonly reason: string;
  readonly covers: (regression: Regression) => boolean;
}

export const trades: readonly Trade[] = [
  {
    reason:
      'Calls leave a zone whose instances fail or are late. 0.5.0 let them fail or wait there.',
    covers: ({ name, beside, program }) =>
      name === 'calls that leave the zone, %' &&
      beside === '0.5.0' &&
      ['answers-503', 'begins-late', 'hangs'].includes(program.fault),
  },
  {
    reason:
      'The others take the turns of an instance that is late, or far away. The calls are quicker for it.',
    covers: ({ name, caller, program }) =>
      name === 'share of the busiest instance, %' &&
      (program.fault === 'begins-late' ||
        (caller?.strategy === 'default' && program.otherZoneMs >= 80)),
  },
  {
    reason:
      'An instance that turns late gets about ten more calls than in 0.5.0. One slow response hardly moves its average, or long polls would count against it.',
    covers: ({ name, beside, program, value, earlier }) =>
      name === 'mean time to the first byte, ms' &&
      beside === '0.5.0' &&
      program.fault === 'begins-late' &&
      value < earlier + 200,
  },
  {
    reason:
      'One near instance among distant ones takes over no turns, because a broken one would look the same.',
    covers: ({ name, caller, program, value, earlier }) =>
      name === 'mean time to the first byte, ms' &&
      caller?.strategy === 'default' &&
      program.instances === 4 &&
      value < earlier + program.otherZoneMs,
  },
  {
    reason:
      'With `preferZone`, a zone that has lost half of its instances sends 30 % of its calls away, however far.',
    covers: ({ name, beside, caller, program, value }) =>
      name === 'calls that leave the zone, %' &&
      beside === '0.5.0' &&
      caller?.strategy === 'preferZone' &&
      ['crashes', 'loses-power'].includes(program.fault) &&
      value < 40,
  },
  {
    reason:
      'Streams prefer the instance that begins soonest, as in 0.5.0. So more of them fail if that one hangs.',
    covers: ({ name, beside, caller, program }) =>
      name === 'failed calls, %' &&
      beside === '0.6.0' &&
      caller?.requests === 'streams' &&
      program.fault === 'hangs' &&
      program.otherZoneMs >= 150,
  },
  {
    reason:
      'Of two near instances, the faster gets most calls, also if it is broken. 0.5.0 ignored a difference of 5 ms.',
    covers: ({ name, beside, program }) =>
      name === 'wrong answers, %' &&
      beside === '0.5.0' &&
      program.workMs === 5 &&
      program.instances <= (program.otherZoneMs > 0 ? 4 : 2),
  },
  {
    reason:
      'Calls that leave a failing zone wait longer, so their clients send probes. In 0.5.0, these calls failed at once.',
    covers: ({ name, beside, program, value, earlier }) =>
      name === 'bytes of gossip' &&
      beside === '0.5.0' &&
      program.fault === 'answers-503' &&
      program.otherZoneMs >= 80 &&
      value < 2 * earlier,
  },
];
