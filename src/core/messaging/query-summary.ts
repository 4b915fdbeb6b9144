/** The outcome of a query. */
export interface QueryOutcome {
  /** The live members that matched the filters when the query was sent. */
  readonly expected: readonly string[];
  readonly acks: readonly string[];
  readonly responses: readonly string[];
  /** Number of duplicate answers. They occur when other members relay copies of an answer. */
  readonly duplicates: number;
  /** Why the query ended. `answered`: all expected members answered. `ended`: the user stopped the query. */
  readonly end: 'answered' | 'timeout' | 'ended';
}
