/** Checks the values of a note, which may be any JSON. */

export type Unchecked = Readonly<Record<string, unknown>> | undefined;

export const isText = (value: unknown): value is string => typeof value === 'string';
export const isCount = (value: unknown): value is number =>
  Number.isSafeInteger(value) && (value as number) >= 0;

export function isListOf<T>(
  list: unknown,
  test: (item: unknown) => item is T,
): list is readonly T[] {
  return Array.isArray(list) && list.every(test);
}

export function isOptional<T>(
  value: unknown,
  test: (item: unknown) => item is T,
): value is T | undefined {
  return value === undefined || test(value);
}
