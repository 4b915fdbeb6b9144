/** The form of the tables of bounds. */

interface Row {
  readonly seen: string;
  /** By the file below `src`: phrases, with the names of constants in place of their values. */
  readonly bounds: Readonly<Record<string, readonly string[]>>;
}

/** By their titles. */
export type Sections = Readonly<Record<string, readonly Row[]>>;
