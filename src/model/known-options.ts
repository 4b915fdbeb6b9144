/** Refuses unknown options by name, and suggests the one that was probably meant. */

import { FolkmootError } from './error.ts';

/**
 * Throws an `ERR_OPTION` for an unknown name: a mistyped option would otherwise silently have its
 * default.
 */
export function refuseUnknown(group: string, input: object, known: readonly string[]): void {
  for (const key of Object.keys(input)) {
    if (known.includes(key)) continue;
    const option = group === '' ? key : `${group}.${key}`;
    const nearest = nearestText(key, known);
    const remedy =
      nearest === undefined ? `Known are: ${known.join(', ')}.` : `Did you mean '${nearest}'?`;
    const message = `There is no option ${option}. ${remedy}`;
    throw new FolkmootError('ERR_OPTION', message, { option, value: undefined });
  }
}

/**
 * Only throws for names that are almost one of the known ones. It is for options that are passed on to other
 * software, and for calls that took anything in the first release, such as `leave` as a signal handler.
 */
export function refuseMistyped(input: object, known: readonly string[], group = ''): void {
  if (typeof input !== 'object') return;
  for (const key of Object.keys(input).filter((name) => !known.includes(name))) {
    if (nearestText(key, known) !== undefined) refuseUnknown(group, { [key]: undefined }, known);
  }
}

/** The known text closest to a mistyped one, if any is close. */
export function nearestText(text: string, known: readonly string[]): string | undefined {
  const distances = known.map((other) => ({
    other,
    distance: editDistance(text.toLowerCase(), other.toLowerCase()),
  }));
  const [best] = distances.sort((a, b) => a.distance - b.distance);
  return best !== undefined && best.distance <= Math.max(2, text.length / 3)
    ? best.other
    : undefined;
}

function editDistance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, index) => index);
  for (let i = 1; i <= a.length; i += 1) {
    const next = [i];
    for (let j = 1; j <= b.length; j += 1) {
      const change = (row[j - 1] ?? 0) + (a[i - 1] === b[j - 1] ? 0 : 1);
      next.push(Math.min(change, (row[j] ?? 0) + 1, (next[j - 1] ?? 0) + 1));
    }
    row = next;
  }
  return row[b.length] ?? a.length;
}
