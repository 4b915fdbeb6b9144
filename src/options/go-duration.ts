/** Durations as Go writes them: `1m30s`, `250ms`, `1.5h`. */

/** The length of each unit in milliseconds. */
const units: ReadonlyMap<string, number> = new Map([
  ['ns', 1e-6],
  ['us', 1e-3],
  ['µs', 1e-3],
  ['μs', 1e-3],
  ['ms', 1],
  ['s', 1_000],
  ['m', 60_000],
  ['h', 3_600_000],
]);

const wholePattern = /^[+-]?(?:(?:\d+(?:\.\d*)?|\.\d+)(?:ns|us|µs|μs|ms|s|m|h))+$/;
const partPattern = /(?<number>\d+(?:\.\d*)?|\.\d+)(?<unit>ns|us|µs|μs|ms|s|m|h)/g;

/** Returns the duration in milliseconds, or `undefined` if the string is invalid. Only `0` may omit the unit. */
export function parseGoDuration(text: string): number | undefined {
  if (/^[+-]?0$/.test(text)) return 0;
  if (!wholePattern.test(text)) return undefined;
  let total = 0;
  for (const { groups } of text.matchAll(partPattern)) {
    total += Number(groups?.['number']) * (units.get(groups?.['unit'] ?? '') ?? 0);
  }
  return text.startsWith('-') ? -total : total;
}

/** Formats a whole number of milliseconds as Go does, such as `1m30s`. */
export function formatGoDuration(milliseconds: number): string {
  if (milliseconds < 1_000) return milliseconds === 0 ? '0s' : `${milliseconds}ms`;
  const hours = Math.floor(milliseconds / 3_600_000);
  const minutes = Math.floor(milliseconds / 60_000) % 60;
  const seconds = `${(milliseconds % 60_000) / 1_000}s`;
  if (hours > 0) return `${hours}h${minutes}m${seconds}`;
  return minutes > 0 ? `${minutes}m${seconds}` : seconds;
}
