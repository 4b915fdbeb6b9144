/** Keeps a mirror's place in the election. A mirror that has lost its source gives way to one that has not. */

import { isDeepStrictEqual } from 'node:util';

import { candidateInput, cutOffSince } from './candidates.ts';
import type { MirrorCandidate } from './candidates.ts';
import type { OfferedCopy } from './copy-writer.ts';

export interface MirrorSituation {
  readonly hasSource: boolean;
  readonly isWorking: boolean;
  /** Milliseconds since the Unix epoch. */
  readonly now: number;
}

export class Candidacy {
  readonly #offer: OfferedCopy;
  readonly #graceMs: number;
  #candidate: MirrorCandidate;
  #published: MirrorCandidate;
  #isPublishing = false;
  #lostAt: number | undefined;
  #hasGivenWay = false;

  /** `offer` is the registration of `candidate`. The mirror gives way when its source is lost for `graceMs`. */
  constructor(offer: OfferedCopy, candidate: MirrorCandidate, graceMs: number) {
    this.#offer = offer;
    this.#candidate = candidate;
    this.#published = candidate;
    this.#graceMs = graceMs;
  }

  /** Publishes the place that fits the situation. If that fails, the next call tries again. Never rejects. */
  async review({ hasSource, isWorking, now }: MirrorSituation): Promise<void> {
    this.#lostAt = hasSource ? undefined : (this.#lostAt ?? now);
    const isCutOff = now - (this.#lostAt ?? now) >= this.#graceMs;
    // A mirror that was replaced queues up behind its successor. Otherwise a flapping source would move all copies.
    if (this.#hasGivenWay && !isCutOff && !isWorking) {
      this.#candidate = { ...this.#candidate, since: now };
    }
    this.#hasGivenWay = isCutOff;
    const since = this.#candidate.since + (isCutOff ? cutOffSince : 0);
    await this.#publish({ ...this.#candidate, since });
  }

  async #publish(wanted: MirrorCandidate): Promise<void> {
    if (this.#isPublishing || isDeepStrictEqual(wanted, this.#published)) return;
    this.#isPublishing = true;
    try {
      const { meta = {} } = candidateInput(wanted);
      await this.#offer.update({ meta });
      this.#published = wanted;
    } catch {
      // The target is unavailable, and says so in the log.
    } finally {
      this.#isPublishing = false;
    }
  }
}
