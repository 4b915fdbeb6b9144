/**
 * Decides whether the good instances have room for the turns of a bad one. A server still works on a request whose
 * caller has gone, so a queue that is a little too long makes all requests fail. Once requests have timed out in a
 * queue or have piled up, the client therefore skips only while responses come well within that time.
 *
 * The rate of timeouts is not compared with an earlier rate, because other clients may have begun to skip before.
 */

import type { LoadStats } from './load-stats.ts';

/** After a timeout in a queue, skipping pauses for this many quick responses. "Quick" is this share of the timeout. */
const responsesAfterTimeout = 100;
const timeoutShare = 0.25;
/** After a response that was not quick, skipping pauses for this many quick ones. */
const responsesAfterWait = 4;

/** A failure is worse than a wait. So without timeouts, only this growth of the typical latency counts as a backlog. */
const backlogFactor = 2;
const backlogMarginMs = 250;

/** The limit of a quick response doubles after each such period, so that it ends when its cause has ended. */
const periodMs = 30_000;
/** A refusal counts for this long. The time is long, because each new try can cost every client a request. */
const sheddingMs = 120_000;
/** An episode of skipping ends after this time without a bad instance. */
const episodeGapMs = 10_000;

/** An instance may hang if this many requests in a row get no response. */
const hangingInARow = 3;
/** This many unanswered requests in a row count as timeouts. More are needed if their callers gave up early. */
const timeoutsInARow = 2;
const earlyTimeoutsInARow = 4;
/** The longest latency shrinks by this factor at each response, so that it describes the last few hundred. */
const longestDecay = 0.998;
/** A wait is clearly longer than another from this factor on. */
const clearFactor = 1.1;

export class Headroom {
  /** The number of quick responses until skipping resumes. */
  #responsesLeft = 0;
  #quickMs = Infinity;
  #limitedAt = -Infinity;
  #episodeUntil = -Infinity;
  /** The lowest typical latency in this episode. */
  #calmMs = Infinity;
  #backlogSince: number | undefined;
  #longestMs = 0;
  #timedOutAt = -Infinity;
  #shedAt = -Infinity;

  /** Whether requests have recently timed out in a queue. */
  isTimingOut(now: number): boolean {
    return now - this.#timedOutAt < periodMs;
  }

  /** Whether a good instance has recently turned a request down, and has then answered others. */
  isShedding(now: number): boolean {
    return now - this.#shedAt < sheddingMs;
  }

  /** Called when the turn of a bad instance has come. `medianMs` is the typical latency of the others. */
  allowsSkipping(medianMs: number, now: number): boolean {
    this.#calmMs = now > this.#episodeUntil ? medianMs : Math.min(this.#calmMs, medianMs);
    this.#episodeUntil = now + episodeGapMs;
    this.#relax(now);
    this.#watchBacklog(medianMs, now);
    return this.#responsesLeft === 0;
  }

  answered(load: LoadStats, ms: number, now: number): void {
    const { hasShed } = load;
    load.hasShed = false;
    load.waits.add(ms, false, now);
    // The waits at a bad instance are its own.
    if (load.avoidance !== undefined) return;
    if (hasShed) this.#shedAt = now;
    const { queuedMs } = load.waits;
    // The typical latency lags, but in a queue that grows fast, each wait is clearly the longest so far.
    const isGrowing = queuedMs > Math.max(this.#longestMs * clearFactor, this.#backlogMs / 2);
    this.#longestMs = Math.max(ms, this.#longestMs * longestDecay);
    this.#count(queuedMs <= this.#quickMs && !isGrowing);
  }

  /** Called when a request has timed out or was cancelled, after it has waited for `ms`. */
  gaveUp(load: LoadStats, ms: number, now: number): void {
    const { waits } = load;
    waits.add(ms, true, now);
    if (load.avoidance !== undefined) return;
    // An instance that stops answering while none is skipped is about to be found bad itself.
    const isHanging = waits.givenUpInARow >= hangingInARow && now - ms > this.#episodeUntil;
    if (isHanging || !this.#isTimeout(ms, waits.givenUpInARow) || !waits.isStanding)
      return this.#count(waits.queuedMs <= this.#quickMs);
    this.#responsesLeft = responsesAfterTimeout;
    this.#quickMs = ms * timeoutShare;
    this.#timedOutAt = now;
    this.#limitedAt = now;
  }

  get #backlogMs(): number {
    return Math.max(this.#calmMs * backlogFactor, this.#calmMs + backlogMarginMs);
  }

  /** A request that was given up sooner than others were answered is more likely a cancellation than a timeout. */
  #isTimeout(ms: number, inARow: number): boolean {
    if (ms >= this.#longestMs) return inARow >= timeoutsInARow;
    return inARow >= earlyTimeoutsInARow && ms > this.#calmMs * clearFactor;
  }

  #count(isQuick: boolean): void {
    const left = this.#responsesLeft;
    this.#responsesLeft = isQuick ? Math.max(left - 1, 0) : Math.max(left, responsesAfterWait);
  }

  #relax(now: number): void {
    const periods = Math.floor((now - this.#limitedAt) / periodMs);
    if (periods === 0) return;
    this.#quickMs *= 2 ** periods;
    this.#limitedAt = now;
    this.#responsesLeft = 0;
  }

  #watchBacklog(medianMs: number, now: number): void {
    const isBacklog = medianMs > this.#backlogMs && medianMs < Infinity;
    this.#backlogSince = isBacklog ? (this.#backlogSince ?? now) : undefined;
    if (this.#backlogSince === undefined) return;
    if (now - this.#backlogSince < periodMs) {
      this.#quickMs = Math.min(this.#quickMs, this.#backlogMs / 2);
      this.#limitedAt = now;
    } else {
      // Taking turns has not helped, so the service has become slower for another reason.
      this.#calmMs = medianMs;
      this.#quickMs = Infinity;
    }
  }
}
