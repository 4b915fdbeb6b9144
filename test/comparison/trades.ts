/** Where the current build is worse than a release on purpose. */

import type { Regression } from './compare.ts';

interface Trade {
  readonly reason: string;
  readonly covers: (regression: Regression) => boolean;
}

export const trades: readonly Trade[] = [
  {
    reason:
      'Calls leave a zone whose instances fail or are late. 0.5.0 let them fail or wait there, and 0.6.0 did so with long polls.',
    covers: ({ name, beside, caller, program }) =>
      name === 'calls that leave the zone, %' &&
      (beside === '0.5.0' || (beside === '0.6.0' && caller?.requests === 'long-polls')) &&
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
      'An instance that turns late gets up to about thirty more calls than in 0.5.0 and 0.6.0. One slow response hardly moves its average, or long polls would count against it.',
    covers: ({ name, beside, caller, program, value, earlier }) =>
      name === 'mean time to the first byte, ms' &&
      ['0.5.0', '0.6.0'].includes(beside) &&
      program.fault === 'begins-late' &&
      value < earlier + (caller?.requests === 'long-polls' ? 300 : 200),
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
      'Of two near instances, the faster gets most calls, also if it is broken. 0.5.0 ignored a difference of 5 ms, and any with `zone-first`.',
    covers: ({ name, beside, caller, program }) =>
      name === 'wrong answers, %' &&
      beside === '0.5.0' &&
      (program.workMs === 5 || caller?.strategy === 'zone-first') &&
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
  {
    reason:
      'Since 0.6.0, a stream counts as load until it ends. So an instance that hangs looks like the others for longer.',
    covers: ({ name, beside, caller, program, value }) =>
      name === 'failed calls, %' &&
      beside === '0.5.0' &&
      caller?.requests === 'streams' &&
      program.fault === 'hangs' &&
      value < 15,
  },
  {
    reason: 'A distant standby takes over from a hung primary. In 0.6.0, all calls failed.',
    covers: ({ name, beside, program }) =>
      ['calls that leave the zone, %', 'bytes of gossip'].includes(name) &&
      beside === '0.6.0' &&
      program.hasStandbys &&
      program.fault === 'hangs',
  },
  {
    reason:
      'Long polls stay with the nearest instance, even a broken one, as in 0.5.0. 0.6.0 spread them by mistake.',
    covers: ({ name, beside, caller, program, value }) =>
      (name === 'share of the busiest instance, %' ||
        (value === Infinity && program.fault === 'answers-wrongly-at-once')) &&
      beside === '0.6.0' &&
      caller?.requests === 'long-polls' &&
      !['default', 'round-robin'].includes(caller.strategy),
  },
];
