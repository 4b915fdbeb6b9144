/** What a client has measured of one instance: its open requests, its latency, its error rate, and its queue. */

import type { TrialResult } from './trial.ts';

/** Added to each latency, so that differences of a few milliseconds do not count. */
const latencyFloorMs = 5;
/** The weight of one request in the moving average of the latency, and in those of the error rate and the variance. */
export const latencyGain = 0.1;
export const rateGain = 0.03;
/** A response counts as at most this much slower than the average, as a logarithm. So a long poll hardly moves it. */
const latencyStepMax = 0.5;
/** The latency is known after this many responses. The first ones are slow, because they open connections. */
const samplesMin = 3;

/** An instance has a backlog while it takes this multiple of its lowest latency, and at least this long. */
const backlogFactor = 6;
const backlogMsMin = 150;
/** A request was dropped from a queue only if the wait was this multiple of the lowest latency. */
const queuedFactor = 1.5;
/** After such drops, the instance has room only below this share of that wait. Reported overload counts for more. */
const dropShares = { inferred: 0.2, reported: 0.05 };
/** That limit doubles in this time. A backlog that lasts half as long is the instance's new normal. */
const relaxMs = 60_000;

/** A point in time, and in the count of a service's calls. */
export interface Moment {
  readonly at: number;
  readonly call: number;
}

export const never: Moment = { at: -Infinity, call: -Infinity };

/** Latencies are averaged as logarithms, because their distribution has a long tail. */
export function logOf(ms: number): number {
  return Math.log(ms + latencyFloorMs);
}

export class Load {
  /** When the requests that count as load were sent, oldest first. The array never shrinks, which saves allocations. */
  readonly #open: number[] = [];
  #openCount = 0;
  readonly lastSent = { at: never.at, call: never.call };
  /** The usual latency of the service at that time. */
  usualThen = Infinity;
  /** The latest error. It is forgotten when the error rate is near the usual. */
  lastFailed = never;
  /** When the newest request that the instance has begun to answer was sent. */
  answeredUpTo = -Infinity;
  /** The moving average of the latency, and its latest sample, as logarithms. */
  latency = 0;
  latest = 0;
  samples = 0;
  errorRate = 0;
  /** How the latest request has ended. An instance that fails fast is idle, and must not attract requests. */
  last: TrialResult | 'error' = 'unknown';
  /** How many more turns the instance has taken over than it has passed on. */
  lead = 0;
  /** How often the instance was chosen since the service's call number `reservedAt` began. */
  reserved = 0;
  reservedAt = -1;
  /** The number of requests in a row that have timed out or were turned down. */
  drops = 0;
  /** How long the last few requests have taken. */
  #waitMs = 0;
  /** The lowest average latency, as a logarithm. */
  #calm = Infinity;
  #calmAt = 0;
  #limitMs = Infinity;
  #limitedAt = 0;

  get hasLatency(): boolean {
    return this.samples >= samplesMin;
  }

  /** Whether the instance has answered nothing that was sent since its oldest open request. */
  get mayHang(): boolean {
    return this.#openCount > 0 && this.answeredUpTo < (this.#open[0] as number);
  }

  get hasBacklog(): boolean {
    return this.#waitMs >= backlogMsMin && this.#waitMs >= backlogFactor * Math.exp(this.#calm);
  }

  /** Whether `count` open requests were sent before that time. */
  hasOpen(count: number, before: number): boolean {
    return this.#openCount >= count && (this.#open[count - 1] as number) < before;
  }

  /** A long request is no load once the instance has begun to answer it, or a later one. It is a stream or a long poll. */
  countOpen(longAgo: number): number {
    while (this.hasOpen(1, longAgo)) {
      // One long request may be a long poll. Only a further request can show that.
      if (this.mayHang) return this.#openCount - 1;
      this.closed(this.#open[0] as number);
    }
    return this.#openCount;
  }

  opened(at: number, call: number): void {
    this.#open[this.#openCount++] = at;
    this.lastSent.at = at;
    this.lastSent.call = call;
  }

  closed(at: number): void {
    const open = this.#open;
    let position = 0;
    while (position < this.#openCount && open[position] !== at) position += 1;
    if (position === this.#openCount) return;
    this.#openCount -= 1;
    for (; position < this.#openCount; position += 1) open[position] = open[position + 1] as number;
  }

  /** Whether the instance's queue is well below the length at which it has dropped requests. */
  hasRoom(now: number): boolean {
    return (
      this.drops < 2 && this.#waitMs < this.#limitMs * 2 ** ((now - this.#limitedAt) / relaxMs)
    );
  }

  /** A quick response to a probe replaces the average, so that an instance that has recovered returns at once. */
  addLatency(sample: number, isProbe: boolean): void {
    this.samples += 1;
    const step = Math.min(sample - this.latency, latencyStepMax);
    if (this.samples === 1 || (step < 0 && (isProbe || this.samples <= samplesMin)))
      this.latency = sample;
    else this.latency += step * Math.max(latencyGain, 1 / this.samples);
    this.latest = sample;
  }

  completed(at: number, now: number): void {
    // A request that a later one has overtaken was slow in itself, and shows no queue.
    const waitMs = this.answeredUpTo > at ? Math.min(now - at, Math.exp(this.#calm)) : now - at;
    this.#waitMs = (this.#waitMs + waitMs) / 2;
    this.answeredUpTo = Math.max(this.answeredUpTo, at);
    this.drops = 0;
    if (!this.hasBacklog) this.#calmAt = now;
    if (now - this.#calmAt > relaxMs / 2) this.#calm = Infinity;
    if (this.hasLatency) this.#calm = Math.min(this.#calm, this.latency);
  }

  timedOut(at: number, now: number): void {
    this.#waitMs = (this.#waitMs + now - at) / 2;
    this.dropped(now, false);
  }

  /** `isFull` says that the instance has reported overload. Otherwise one drop may be a slow route, or a tenant's quota. */
  dropped(now: number, isFull: boolean): void {
    this.drops += 1;
    if ((!isFull && this.drops < 2) || this.#waitMs <= queuedFactor * Math.exp(this.#calm)) return;
    this.#limitMs = (isFull ? dropShares.reported : dropShares.inferred) * this.#waitMs;
    this.#limitedAt = now;
  }
}
