/** Compares and joins byte strings. */

/** Whether two byte strings are equal. `null` counts as empty. */
export function sameBytes(a: Uint8Array | null, b: Uint8Array | null): boolean {
  if (a === b) return true;
  if (a === null || b === null) return (a ?? b)?.length === 0;
  const { length } = a;
  if (length !== b.length) return false;
  for (let index = 0; index < length; index += 1) {
    if (a[index] !== b[index]) return false;
  }
  return true;
}

/** Copies `parts` into `target`, one after another from the index `start`. Returns `target`. */
export function joinInto<T extends Uint8Array>(
  target: T,
  parts: readonly Uint8Array[],
  start = 0,
): T {
  let at = start;
  for (const part of parts) {
    target.set(part, at);
    at += part.length;
  }
  return target;
}

export const noBytes: Uint8Array = new Uint8Array(0);
