/** The result of `node.why(name)`: the reasons for a member's status, both as data and as text. */

import { reasonsFor } from '../../journal/explanation.ts';
import type { Reasons, Step } from '../../journal/explanation.ts';
import { explanationText } from '../../journal/explanation-text.ts';
import type { Journal } from '../../journal/journal.ts';
import { parseTime } from '../../options/point-in-time.ts';
import type { PointInTime } from '../../options/point-in-time.ts';

/** Explains why a member has its status. For a readable form, call {@link Explanation.explain} or `String()`. */
export class Explanation implements Reasons {
  readonly name: string;
  readonly observer: string;
  readonly status: Reasons['status'];
  readonly since: number | undefined;
  readonly chain: readonly Step[];
  readonly refutedBefore: number;
  readonly gaps: Reasons['gaps'];
  readonly journalSince: number | undefined;

  constructor(reasons: Reasons) {
    this.name = reasons.name;
    this.observer = reasons.observer;
    this.status = reasons.status;
    this.since = reasons.since;
    this.chain = reasons.chain;
    this.refutedBefore = reasons.refutedBefore;
    this.gaps = reasons.gaps;
    this.journalSince = reasons.journalSince;
  }

  /** Formats the reasons in English, one step per line. The text gives the age of the status at the time `now`. */
  explain(now: PointInTime = Date.now()): string {
    return explanationText(this, parseTime('now', now));
  }

  toString(): string {
    return this.explain();
  }
}

/** Explains the current status of the member `name`, as the node named `observer` sees it. */
export function explain(journal: Journal, name: string, observer: string): Explanation {
  return new Explanation(reasonsFor(journal, name, observer));
}
