/** Text helpers for the messages of `folkmoot doctor` that mention several members. */

/** Maximum number of names or faults in one line. */
const shown = 5;

export function goodOf(bad: readonly unknown[], all: readonly unknown[]): string {
  return `${all.length - bad.length} of ${all.length} members tried`;
}

/** Formats the first few items of `bad` as `; a; b`, to append to a sentence. Returns `''` if `bad` is empty. */
export function listed<T>(bad: readonly T[], show: (one: T) => string): string {
  if (bad.length === 0) return '';
  const more = bad.length > shown ? `; and ${bad.length - shown} more` : '';
  return `; ${bad.slice(0, shown).map(show).join('; ')}${more}`;
}

export function namesOf(list: readonly { readonly name: string }[]): string {
  const more = list.length > shown ? ` and ${list.length - shown} more` : '';
  const names = list.slice(0, shown).map(({ name }) => name);
  return names.join(', ') + more;
}
