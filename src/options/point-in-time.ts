/** Reads a point in time that a user has given. */

import { isObject } from '../utils/is-object.ts';
import { isDate } from '../utils/realms.ts';
import { optionError } from './option-error.ts';

/**
 * A `Temporal.Instant`, a `Date`, or Unix milliseconds. The instant is described by its field, so that this type needs
 * no `ESNext.Temporal` in the compiler's `lib`.
 */
export type PointInTime = { readonly epochNanoseconds: bigint } | Date | number;

/** The largest time that a `Date` can represent. */
const farthestMs = 8.64e15;

/** Returns Unix milliseconds. @throws FolkmootError `ERR_OPTION`. */
export function parseTime(option: string, time: unknown): number {
  const at = millisecondsOf(time);
  if (typeof at === 'number' && Math.abs(at) <= farthestMs) return at;
  const remedy = 'Give a Date, a Temporal.Instant, or milliseconds since the Unix epoch.';
  throw optionError(option, time, remedy);
}

/** Does not use the global `Temporal`, which a runtime may lack. So the instant of a polyfill works too. */
function millisecondsOf(time: unknown): unknown {
  if (isDate(time)) return time.getTime();
  const ns = isObject(time) ? time['epochNanoseconds'] : undefined;
  // A number cannot hold that many nanoseconds exactly.
  return typeof ns === 'bigint' ? Number(ns / 1_000_000n) + Number(ns % 1_000_000n) / 1e6 : time;
}
