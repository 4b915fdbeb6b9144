/** Times and durations as text for humans. */

const secondMs = 1_000;
const minuteMs = 60 * secondMs;
const hourMs = 60 * minuteMs;
const dayMs = 24 * hourMs;

/** Formats a duration with at most two units: `350 ms`, `4.2 s`, `4 min 12 s`, `3 h 5 min`, `2 d 4 h`. */
export function durationText(ms: number): string {
  const rounded = Math.max(0, Math.round(ms));
  if (rounded < secondMs) return `${rounded} ms`;
  // Switch to the larger unit slightly early. Otherwise rounding could give `60 s` or `60 min`.
  if (rounded < minuteMs - 50) return `${trimmed(rounded / secondMs)} s`;
  if (rounded < hourMs - secondMs / 2) return pair(rounded, [minuteMs, 'min'], [secondMs, 's']);
  if (rounded < dayMs - minuteMs / 2) return pair(rounded, [hourMs, 'h'], [minuteMs, 'min']);
  return pair(rounded, [dayMs, 'd'], [hourMs, 'h']);
}

/** Formats a time as ISO 8601 in UTC, with milliseconds. */
export function timeText(at: number): string {
  return new Date(at).toISOString();
}

/** Formats the age of the time `at`, such as `12 s ago`. Returns `'now'` if `at` is in the future (clock skew). */
export function agoText(at: number, now: number): string {
  const ms = now - at;
  return ms < 1 ? 'now' : `${durationText(ms)} ago`;
}

type Unit = readonly [ms: number, name: string];

function pair(ms: number, [bigMs, bigName]: Unit, [smallMs, smallName]: Unit): string {
  const small = Math.round(ms / smallMs);
  const perBig = bigMs / smallMs;
  const big = Math.floor(small / perBig);
  const rest = small % perBig;
  return rest === 0 ? `${big} ${bigName}` : `${big} ${bigName} ${rest} ${smallName}`;
}

function trimmed(value: number): string {
  return value.toFixed(1).replace(/\.0$/, '');
}
