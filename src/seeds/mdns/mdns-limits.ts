/** The limits and intervals of mDNS discovery. */

export interface MdnsLimits {
  /** How long a search waits for answers. Later ones count for the next search. */
  readonly mdnsWaitMs: number;
  /** Maximum number of instances and hosts collected by one search. The next search finds the others. */
  readonly mdnsNamesMax: number;
  /** Maximum number of answers per second. Further questions are ignored. */
  readonly mdnsAnswersMax: number;
}

export const mdnsLimits: MdnsLimits = {
  mdnsWaitMs: 250,
  mdnsNamesMax: 256,
  mdnsAnswersMax: 100,
};
