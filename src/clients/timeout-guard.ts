/**
 * Suspends all skipping when it makes requests time out at the remaining instances. A server still works on a request
 * whose caller has gone, so a queue that is a little too long makes all requests fail. Latency cannot show this if the
 * timeout is short, because a request that times out has no latency.
 */

import type { InstanceRecord } from './instance-records.ts';
import { chanceMin, evidenceOf } from './load-stats.ts';
import type { Timed } from './unanswered.ts';

/** The number of results over which the usual rate of timeouts is averaged. */
const usualResults = 500;
/** A series of skips ends after this time without a skip. */
const seriesGapMs = 2_000;
/** With this head start, two timeouts in a row suffice at the beginning of a series, if timeouts are rare. */
const headStartResults = 20;
/** Each further try costs requests, so a suspension that soon follows another lasts twice as long. */
const suspensionMsMin = 30_000;
const suspensionMsMax = 240_000;
/** A suspension ends after a period of this length without a bad instance, or with this share of the highest load. */
const periodMs = 10_000;
const lightShare = 0.5;

/** Skips that follow each other closely, and the results of the other instances in that time. */
interface Series {
  readonly since: number;
  until: number;
  /** The instance that was skipped last. */
  skipped: InstanceRecord;
  results: number;
  evidence: number;
}

export class TimeoutGuard {
  #results = 0;
  #usualRate = 0;
  #series: Series | undefined;
  #suspensionMs = 0;
  #suspendedUntil = -Infinity;
  #period = { since: -Infinity, results: 0, hasBadInstance: false };
  /** The highest number of results per ms in the periods since the one before the suspension. */
  #loadMax = 0;

  isSuspended(now: number): boolean {
    return now < this.#suspendedUntil;
  }

  /** Called when an instance is bad enough to be skipped. Returns whether it may be. */
  allowsSkipping(now: number): boolean {
    this.#period.hasBadInstance = true;
    return !this.isSuspended(now);
  }

  /** Called when the turn of an avoided instance has come. */
  skipping(skipped: InstanceRecord, now: number): void {
    if (this.#series === undefined || now > this.#series.until) {
      this.#series = { since: now, until: now, skipped, results: 0, evidence: 0 };
    }
    this.#series.until = now + seriesGapMs;
    this.#series.skipped = skipped;
  }

  /** Counts the end of a request. */
  add({ record, startedAt }: Timed, isTimeout: boolean, now: number): void {
    this.#period.results += 1;
    if (now - this.#period.since >= periodMs) this.#endPeriod(now);
    const series = this.#series;
    const isInSeries =
      series !== undefined && startedAt >= series.since && startedAt <= series.until;
    // The timeouts of a bad instance are its own.
    if (record.load.avoidance !== undefined || (isInSeries && record === series.skipped)) return;
    const chance = Math.max(this.#usualRate, chanceMin);
    this.#results += 1;
    this.#usualRate +=
      (Number(isTimeout) - this.#usualRate) / Math.min(this.#results, usualResults);
    if (!isInSeries) return;
    series.results += 1;
    series.evidence = Math.max(0, series.evidence + (isTimeout ? evidenceOf(chance) : -Math.LN2));
    // The limit grows, because in a long series, timeouts by chance would reach any fixed limit.
    if (isTimeout && series.evidence >= 2 * Math.log(series.results + headStartResults))
      this.suspend(now);
  }

  suspend(now: number): void {
    if (this.isSuspended(now)) return;
    const isRelapse = now - this.#suspendedUntil < suspensionMsMin;
    this.#suspensionMs = isRelapse
      ? Math.min(2 * this.#suspensionMs, suspensionMsMax)
      : suspensionMsMin;
    this.#suspendedUntil = now + this.#suspensionMs;
    this.#series = undefined;
    this.#period.hasBadInstance = true;
  }

  #endPeriod(now: number): void {
    const { since, results, hasBadInstance } = this.#period;
    const load = results / (now - since);
    this.#period = { since: now, results: 0, hasBadInstance: false };
    if (!this.isSuspended(now)) this.#loadMax = load;
    else if (!hasBadInstance || load < lightShare * this.#loadMax) this.#suspendedUntil = now;
    else this.#loadMax = Math.max(this.#loadMax, load);
  }
}
