/** Runs event-loop checks, which measure the main thread's delay. The checks work even if that thread is blocked. */

import type { CheckOutcome } from '../machines/check-machine.ts';
import type { CheckProbe } from './check-spec.ts';
import type { BeatReader } from './main-beat.ts';

type EventLoopProbe = Extract<CheckProbe, { kind: 'event-loop' }>;

export function runEventLoopProbe(probe: EventLoopProbe, beat: BeatReader): CheckOutcome {
  const delayMs = beat.delayMs();
  if (delayMs === undefined) {
    return { status: 'critical', output: 'the main thread is not watched' };
  }
  const output = `the main thread was late by ${Math.round(delayMs)} ms at most`;
  if (delayMs >= probe.criticalMs) return { status: 'critical', output };
  return { status: delayMs >= probe.warningMs ? 'warning' : 'passing', output };
}
