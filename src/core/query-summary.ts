/** The outcome of a query. */
export interface QueryOutcome {
  /** The live members that matched the filters when the query was sent. */
  readonly expected: readonly string[];
  readonly acks: readonly string[];
  readonly responses: readonly string[];
  /** Number of duplicate answers. They occur when other members relay copies of an answer. */
  readonly duplicates: number;
  /**
   * Why the query ended. `answered` means that all expected members answered. `ended` means that the user stopped it.
   */
  readonly end: 'answered' | 'timeout' | 'ended';
}
