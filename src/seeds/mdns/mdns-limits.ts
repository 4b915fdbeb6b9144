/** The limits and intervals of mDNS discovery. */

export interface MdnsLimits {
  /** How long a search waits for answers. Answers that arrive later are used by the next search. */
  readonly mdnsWaitMs: number;
  /** Maximum number of mDNS instances, and maximum number of hosts, per search. A search ignores further names. */
  readonly mdnsNamesMax: number;
  /** Maximum number of mDNS answers that this node sends per second. Questions beyond this rate get no answer. */
  readonly mdnsAnswersMax: number;
}

export const mdnsLimits: MdnsLimits = {
  mdnsWaitMs: 250,
  mdnsNamesMax: 256,
  mdnsAnswersMax: 100,
};
