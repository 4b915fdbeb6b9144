/** Refuses unknown option names, and suggests the name that was probably meant. */

import { FolkmootError } from '../model/error.ts';
import { optionError } from './option-error.ts';

/** Throws `ERR_OPTION` for an unknown option name. Without this check, a mistyped option would be silently ignored. */
export function refuseUnknown(group: string, input: object, known: readonly string[]): void {
  refuseNull(group, input, known);
  refuseNonObject(group, input, known);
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

/** Returns the fields of an object option. Throws `ERR_OPTION` for a non-object, and for an unknown field. */
export function fieldsOf<Name extends string>(
  option: string,
  input: unknown,
  { known, example }: { readonly known: readonly Name[]; readonly example: string },
): Readonly<Partial<Record<Name, unknown>>> {
  if (typeof input !== 'object' || input === null) {
    throw optionError(option, input, `Give an object such as ${example}.`);
  }
  refuseUnknown(option, input, known);
  return input as Partial<Record<Name, unknown>>; // Any field may be missing, or have any value.
}

/**
 * Throws `ERR_OPTION` if an option name looks like a typo of a known name. Other unknown names are allowed. Use this
 * lenient check for the options of another library.
 */
export function refuseMistyped(input: object, known: readonly string[]): void {
  refuseNull('', input, known);
  refuseNonObject('', input, known);
  for (const key of Object.keys(input).filter((name) => !known.includes(name))) {
    if (nearestText(key, known) !== undefined) refuseUnknown('', { [key]: undefined }, known);
  }
}

/** Like {@link refuseUnknown}, for a method that may be a signal's handler, as in `process.on('SIGTERM', stop)`. */
export function refuseUnknownUnlessSignal(
  call: string,
  input: object,
  known: readonly string[],
): void {
  if (typeof input === 'string' && /^SIG[A-Z\d]+$/.test(input)) return;
  refuseUnknown(call, input, known);
}

/** Throws `ERR_OPTION` for a value in the place of options, as in `node.stop(5000)`. */
export function refuseNonObject(call: string, input: unknown, known: readonly string[]): void {
  if (input === undefined || typeof input === 'object') return;
  const hint =
    typeof input === 'function' ? ' For the result, use await or .subscribe(callback).' : '';
  // A string can be a secret in the wrong place.
  throw optionError(call || 'options', `(a ${typeof input})`, `${giveObject(known)}${hint}`);
}

function refuseNull(call: string, input: unknown, known: readonly string[]): void {
  if (input === null) throw optionError(call || 'options', input, giveObject(known));
}

function giveObject(known: readonly string[]): string {
  return `Give an object with some of: ${known.join(', ')}.`;
}

/** Throws `ERR_OPTION` if a function that returns an observable was given a callback. */
export function refuseCallback(call: string, args: ArrayLike<unknown>): void {
  if (!Array.from(args).some((arg) => typeof arg === 'function')) return;
  throw optionError(call, '(a function)', `Write ${call}(...).subscribe(callback).`);
}

/** Returns the known name that is most similar to `text`, or `undefined` if none is similar. */
export function nearestText(text: string, known: readonly string[]): string | undefined {
  const distanceMax = Math.max(2, text.length / 3);
  // The distance is costly for a long string, and is at least the difference in length.
  const candidates = known.filter((other) => Math.abs(other.length - text.length) <= distanceMax);
  const distances = candidates.map((other) => ({
    other,
    distance: editDistance(text.toLowerCase(), other.toLowerCase()),
  }));
  // 'wbe' is two edits from both 'web' and 'db', so a name with the same letters wins a tie.
  const hasSameLetters = (other: string): number => Number(lettersOf(other) === lettersOf(text));
  const [best] = distances.sort(
    (a, b) => a.distance - b.distance || hasSameLetters(b.other) - hasSameLetters(a.other),
  );
  return best !== undefined && best.distance <= distanceMax ? best.other : undefined;
}

function lettersOf(text: string): string {
  return text.toLowerCase().split('').sort().join('');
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
