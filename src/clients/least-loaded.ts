/**
 * Least-loaded round robin (Site Reliability Engineering, chapter 20). The instance whose turn it is passes the turn on
 * to one that costs less. The cost is the number of open requests plus one, times a penalty for latency above the usual.
 * An instance whose error rate is well above the usual is skipped. The others relieve a slow or failing instance only
 * while they have room, and it gets a probe now and then. See docs/internals/adr/0020-least-loaded-round-robin.md.
 */

import { randomInteger } from '../model/random.ts';
import type { Random } from '../model/random.ts';
import type { InstanceRecord } from './instance-records.ts';
import { latencyGain, logOf, never, rateGain } from './load.ts';
import type { Load, Moment } from './load.ts';
import { isFailure } from './trial.ts';
import type { Trial, TrialResult } from './trial.ts';

/** A turn is compared with this many instances, so that a choice costs the same in a fleet of any size. */
const comparedMax = 8;
/** The usual value is this quantile of the instances. It lies below the median, because most instances can be bad. */
const usualQuantile = 0.3;
/** A few instances that answer prove that errors are avoidable, whatever their weight. */
const errorQuantile = 0.1;
/** Latencies count as equal within this logarithm, plus this many standard errors. */
const tolerance = 0.1;
const standardErrors = 1.5;
/** The penalty is this power of the ratio to the usual latency. From `slowPenalty` on, an instance is called slow. */
const penaltyPower = 3;
const slowPenalty = 3;
/** An instance is failing if its error rate is this far above twice the usual: after four errors, if others have none. */
const errorMargin = 0.1;
/** A request is long after this multiple of the usual latency. */
const longFactor = 8;
/** An avoided instance gets a probe after this time and this many calls. */
const probeMs = 5_000;
const probeCalls = 160;
/** Maximum number of turns that an instance can owe or be owed. */
const leadMax = 32;
/** A debt of more turns than this outweighs one open request. */
const leadSlack = 8;

export class LeastLoaded {
  readonly #now: () => number;
  readonly #random: Random;
  #records: readonly InstanceRecord[] = [];
  #choicesLeft = 0;
  #comparedAt = -Infinity;
  #usualLatency = Infinity;
  #longMs = Infinity;
  /** The mean squared difference between two successive latencies of one instance. */
  #variance = tolerance;
  #errorRateMax = errorMargin;
  /** Whether the instances that do not fail can take more requests. */
  #hasRoom = true;

  constructor(now: () => number, random: Random) {
    this.#now = now;
    this.#random = random;
  }

  set(records: readonly InstanceRecord[]): void {
    this.#records = records;
    this.#choicesLeft = 0;
  }

  /** Called before each choice. Finds the usual values once per round, but sorts at most one instance per millisecond. */
  advance(now: number): void {
    this.#choicesLeft -= 1;
    const all = this.#records;
    if (this.#choicesLeft > 0 || now - this.#comparedAt < all.length) return;
    this.#comparedAt = now;
    this.#choicesLeft = all.length;
    const isKnown = (one: InstanceRecord): boolean => this.#isRecent(one, one.load.lastSent, now);
    // If the latest requests of all have failed, the fault is shared, although the averages may not show that yet.
    const errorsOf = (one: InstanceRecord): number =>
      isKnown(one) ? Math.max(one.load.errorRate, Number(one.load.last === 'error')) : 0;
    const errorRates = new Float64Array(all.map(errorsOf)).sort();
    this.#errorRateMax =
      errorMargin + 2 * (errorRates[Math.floor(errorQuantile * (all.length - 1))] ?? 0);
    const sound = all.filter((one) => !isKnown(one) || one.load.errorRate <= this.#errorRateMax);
    // The latency of a failing instance is out of date.
    const timed = sound.filter((one) => one.load.hasLatency && isKnown(one));
    this.#usualLatency = usual(timed, ({ load }) => load.latency);
    this.#longMs = longFactor * Math.exp(this.#usualLatency);
    const isFull = (one: InstanceRecord): boolean =>
      isKnown(one) && (one.load.hasBacklog || !one.load.hasRoom(now));
    this.#hasRoom = usual(sound, (one) => Number(isFull(one))) === 0;
  }

  /** Returns the instance that takes the turn of `due`, or `undefined` if the turn is left out. */
  choose(
    due: InstanceRecord,
    pool: readonly InstanceRecord[],
    isFine: (record: InstanceRecord) => boolean,
    now: number,
  ): InstanceRecord | undefined {
    if (this.#needsProbe(due, now) && reservedOf(due) === 0) return reserve(due);
    const needsRoom = due.load.drops > 0 || this.#penaltyOf(due.load) > 1;
    let best = due;
    let bestCost = this.#costOf(due, due.weight, now);
    // Nothing costs less than an idle instance. This saves most comparisons in a large fleet.
    if (bestCost === 1 && due.load.lead <= 0) return reserve(due);
    let isLighterCheaper = false;
    let at = randomInteger(this.#random, pool.length);
    for (let left = Math.min(pool.length, comparedMax); left > 0; left -= 1) {
      const other = pool[at] as InstanceRecord;
      at = at + 1 === pool.length ? 0 : at + 1;
      const { load } = other;
      // At equal cost, turns go back to those who passed them on, which keeps the shares equal.
      const owed = best.load.lead - load.lead;
      if (load.last !== 'success' || (bestCost === 1 && owed <= 1)) continue;
      const cost = this.#costOf(other, due.weight, now);
      const isOverdue = Math.abs(owed) > leadSlack && !(owed > 0 ? load : best.load).mayHang;
      const isTie = cost === bestCost || (isOverdue && Math.abs(cost - bestCost) === 1);
      const isBetter = isTie ? owed > 1 : cost < bestCost;
      if (!isBetter || (needsRoom && !load.hasRoom(now)) || !isFine(other)) continue;
      // A canary gets no more than its weight.
      if (other.weight < due.weight && load.lead >= 0) isLighterCheaper = true;
      else {
        best = other;
        bestCost = cost;
      }
    }
    if (best === due) return isLighterCheaper && this.isSlow(due, now) ? undefined : reserve(due);
    // An instance that is slow or hangs is owed nothing. Otherwise it would be flooded when it recovers.
    if (!this.isSlow(due, now) && !due.load.hasOpen(2, now - this.#longMs)) {
      due.load.lead = Math.max(due.load.lead - 1, -leadMax);
      best.load.lead = Math.min(best.load.lead + 1, leadMax);
    }
    return reserve(best);
  }

  isFailing(record: InstanceRecord, now: number): boolean {
    const { errorRate, lastFailed, lastSent, last } = record.load;
    if (errorRate <= this.#errorRateMax || lastFailed === never || !this.#hasRoom) return false;
    // A probe is a single request, also in a burst.
    const isProbed =
      last === 'error' && (reservedOf(record) > 0 || this.#isRecent(record, lastSent, now));
    return isProbed || this.#isRecent(record, lastFailed, now);
  }

  /** Whether the instance answers much later than usual, or has left three requests in a row unanswered for long. */
  isSlow(record: InstanceRecord, now: number): boolean {
    const { load } = record;
    const longAgo = now - this.#longMs;
    const isHanging = load.countOpen(longAgo) > 0 && load.hasOpen(3, longAgo);
    const isLate = isHanging || this.#penaltyOf(load) > slowPenalty;
    return isLate && this.#isRecent(record, load.lastSent, now);
  }

  begin(record: InstanceRecord, sentAt = this.#now()): Trial {
    const { load, service } = record;
    service.calls += 1;
    const isProbe = this.#needsProbe(record, sentAt);
    let isOver = false;
    load.usualThen = this.#usualLatency;
    load.opened(sentAt, service.calls);
    return {
      answered: () => {
        load.answeredUpTo = Math.max(load.answeredUpTo, sentAt);
      },
      end: (result) => {
        if (!isOver) this.#end(record, sentAt, result, isProbe);
        isOver = true;
      },
    };
  }

  #end(record: InstanceRecord, sentAt: number, result: TrialResult, isProbe: boolean): void {
    const { load, service } = record;
    const now = this.#now();
    const latency = logOf(now - sentAt);
    load.closed(sentAt);
    // A quick error must not make the instance look fast.
    if (result === 'success' || latency > (load.samples > 0 ? load.latency : this.#usualLatency)) {
      if (load.samples > 0)
        this.#variance += ((latency - load.latest) ** 2 - this.#variance) * rateGain;
      load.addLatency(latency, isProbe);
    }
    // Many callers cancel a request with a timer of their own, so only the wait shows that it is a timeout.
    const isTimeout =
      (result === 'unanswered' || result === 'unknown') &&
      load.answeredUpTo < sentAt &&
      latency > this.#usualLatency - tolerance;
    if (result === 'success' || result === 'rejected') load.completed(sentAt, now);
    else if (isTimeout) load.timedOut(sentAt, now);
    else if (result === 'shed' || result === 'unavailable')
      load.dropped(now, result === 'unavailable');
    const isError = isTimeout || isFailure(result) || result === 'shed';
    if (!isError && result === 'unknown') return;
    load.last = isError ? 'error' : result;
    load.errorRate += (Number(isError) - load.errorRate) * rateGain;
    // An error that all shared must not count later, against the instances that are last to recover.
    if (load.errorRate <= this.#errorRateMax) load.lastFailed = never;
    else if (isError) load.lastFailed = { at: now, call: service.calls };
  }

  /** The cost of a turn that belongs to an instance of this `weight`. */
  #costOf(record: InstanceRecord, weight: number, now: number): number {
    const { load } = record;
    const open = load.countOpen(now - this.#longMs) + reservedOf(record);
    const share = weight === record.weight ? open : (open * weight) / record.weight;
    return (share + 1) * this.#penaltyOf(load);
  }

  #penaltyOf(load: Load): number {
    const excess = load.latency - this.#usualLatency - tolerance;
    if (excess <= 0 || !load.hasLatency) return 1;
    const error = Math.sqrt(this.#variance / Math.min(load.samples, 2 / latencyGain));
    return Math.max(1, Math.exp(penaltyPower * (excess - standardErrors * error)));
  }

  /** If the others have become clearly faster, the cause was shared, and may have ended for this instance too. */
  #needsProbe(record: InstanceRecord, now: number): boolean {
    const { lastSent, usualThen } = record.load;
    const hasEased = usualThen < Infinity && usualThen - this.#usualLatency > 3 * tolerance;
    return hasEased || !this.#isRecent(record, lastSent, now);
  }

  /** In a large fleet, the wait for a probe lasts a few rounds. Otherwise every turn would be one. */
  #isRecent({ service }: InstanceRecord, { at, call }: Moment, now: number): boolean {
    return (
      now - at < probeMs || service.calls - call < Math.max(probeCalls, 4 * this.#records.length)
    );
  }
}

/** `node:http` and gRPC choose for a whole burst of requests before the first begins. Until then, the choices are load. */
function reserve(record: InstanceRecord): InstanceRecord {
  record.load.reserved = reservedOf(record) + 1;
  record.load.reservedAt = record.service.calls;
  return record;
}

function reservedOf({ load, service }: InstanceRecord): number {
  return load.reservedAt === service.calls ? load.reserved : 0;
}

/** The quantile is by weight, so that a small canary does not set the standard. It is `Infinity` without records. */
function usual(
  records: readonly InstanceRecord[],
  valueOf: (record: InstanceRecord) => number,
): number {
  // With equal weights, the much faster sort of a typed array is enough.
  if (records.every(({ weight }) => weight === records[0]?.weight)) {
    const sorted = new Float64Array(records.map(valueOf)).sort();
    return sorted[Math.ceil(usualQuantile * records.length) - 1] ?? Infinity;
  }
  let left = usualQuantile * records.reduce((sum, { weight }) => sum + weight, 0);
  const values = records.map((record) => ({ value: valueOf(record), weight: record.weight }));
  values.sort((a, b) => a.value - b.value);
  return values.find(({ weight }) => (left -= weight) <= 0)?.value ?? Infinity;
}
