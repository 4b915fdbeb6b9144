/**
 * Formats times. They are in UTC, as in the logs and the commands, so a shared search finds the same rows in every zone.
 * Avoids `Intl`, which takes longer to load than the page takes to render.
 */

/** Formats a time as `14:03:12 UTC`, with the date if it is not today. */
export function whenText(at: number, now: number): string {
  return dayText(at) === dayText(now) ? timeOfDay(at) : dateText(at);
}

/** Formats a time as `31 Jan 2026 14:03:12 UTC`. */
export function dateText(at: number): string {
  return `${dayText(at)} ${timeOfDay(at)}`;
}

/** Formats a day as `31 Jan 2026`. */
export function dayText(at: number): string {
  const [, day, month, year] = new Date(at).toUTCString().split(' ');
  return `${Number(day)} ${month} ${year}`;
}

function timeOfDay(at: number): string {
  return `${new Date(at).toUTCString().split(' ')[4]} UTC`;
}
