/** The input format of the tables of fixed limits. */

/** Limits that have the same effect. Each phrase becomes one row of the table. */
interface Row {
  /** What happens at the limit. */
  readonly seen: string;
  /** Phrases by source file below `src`. `{name}` stands for the value of that file's constant. */
  readonly bounds: Readonly<Record<string, readonly string[]>>;
}

/** The rows of each table, by the table's heading. */
export type Sections = Readonly<Record<string, readonly Row[]>>;
