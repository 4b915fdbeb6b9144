/** Makes the compiler name the code that copies or compares a record field by field, when the record gets a new field. */

export type OptionalKey<T> = {
  [Key in keyof T]-?: object extends Pick<T, Key> ? Key : never;
}[keyof T];

/** The type of what remains after a record is destructured. It fails to compile if a field has not been named. */
export type NoFields = Readonly<Record<string, never>>;

/** Builds a record from all its fields. An optional field must be given too, and is left out if it is `undefined`. */
export function definedFields<T>(fields: { readonly [Key in keyof Required<T>]: T[Key] }): T {
  const defined: Partial<T> = {};
  for (const key of Object.keys(fields) as (keyof T)[]) {
    if (fields[key] !== undefined) defined[key] = fields[key];
  }
  return defined as T;
}
