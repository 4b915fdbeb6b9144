/** `Temporal.Now` for simulated processes. All other code sees the real clock. */

import type { ReplacedProperties } from '../globals/replaced-properties.ts';
import { currentProcess } from '../process/virtual-process.ts';
import { nanosecondsOf } from './virtual-clocks.ts';

type Reading = (timeZone?: unknown) => unknown;

/** The parts of `Temporal` that are used here. The package compiles without its types. */
interface TemporalParts {
  readonly Now: { timeZoneId(): string };
  readonly Instant: new (epochNs: bigint) => { toZonedDateTimeISO(timeZone: unknown): Zoned };
}

interface Zoned {
  toPlainDateTime(): unknown;
  toPlainDate(): unknown;
  toPlainTime(): unknown;
}

export function replaceTemporalNow(globals: ReplacedProperties): void {
  // Temporal is a build option of Node.js.
  const { Temporal } = globalThis as { Temporal?: TemporalParts };
  if (Temporal === undefined) return;
  const { Now, Instant } = Temporal;
  const zoned = (ns: bigint, timeZone: unknown = Now.timeZoneId()): Zoned =>
    new Instant(ns).toZonedDateTimeISO(timeZone);
  const readings: Readonly<Record<string, (ns: bigint, timeZone: unknown) => unknown>> = {
    instant: (ns) => new Instant(ns),
    zonedDateTimeISO: zoned,
    plainDateTimeISO: (ns, timeZone) => zoned(ns, timeZone).toPlainDateTime(),
    plainDateISO: (ns, timeZone) => zoned(ns, timeZone).toPlainDate(),
    plainTimeISO: (ns, timeZone) => zoned(ns, timeZone).toPlainTime(),
  };
  for (const [key, read] of Object.entries(readings)) {
    globals.wrap(Now, key, (before: Reading): Reading => (timeZone) => {
      const ms = currentProcess()?.world.wallClock();
      return ms === undefined ? before.call(Now, timeZone) : read(nanosecondsOf(ms), timeZone);
    });
  }
}
