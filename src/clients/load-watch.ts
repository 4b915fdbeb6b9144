/**
 * Finds the instances that the load-aware strategy skips: those that are late or fail clearly more often than their
 * peers. Each fault counts as evidence by how rare it is among the peers (Page's CUSUM test). So slow routes, long
 * polls and faults that all instances share prove nothing. See docs/internals/adr/0020-turns-and-evidence.md.
 */

import { Headroom } from './headroom.ts';
import type { InstanceRecord } from './instance-records.ts';
import { chanceMin, evidenceOf } from './load-stats.ts';
import type { Avoidance, Fault } from './load-stats.ts';
import { Peers } from './peers.ts';
import type { Trial, TrialResult } from './trial.ts';
import { Unanswered } from './unanswered.ts';
import type { Timed } from './unanswered.ts';

/** A response is late after this multiple of the typical latency, and at least this much after that latency. */
const lateFactor = 1.75;
const lateMarginMs = 10;

/** Finding the typical latency sorts all instances. So two sorts are at least this far apart, per instance. */
const medianMsPerInstance = 1;

/** A wait in vain for this share of the typical latency is a timeout. That estimate can overshoot the callers' limit. */
const timeoutFactor = 0.5;

/** The evidence at which an instance is avoided: three faults in a row if the peers have none. */
const evidenceToAvoid = 11;
/** The evidence from probes that prolongs an avoidance: one fault if the peers have none. */
const evidenceToProlong = 3.5;
/** A fault that the peers have this often is normal. One that they have less often than `rareChance` is not. */
const normalChance = 0.75;
const rareChance = 0.05;

/**
 * How long a probe waits, by the number of earlier periods of avoidance. In a first period, the instance also gets its
 * turns while it is no busier than its peers. The longest period lets a recovered instance return within 10 s or 200 calls.
 */
const waits = [
  { ms: 2_000, calls: 0 },
  { ms: 3_000, calls: 80 },
  { ms: 6_000, calls: 160 },
] as const;
/** An instance that is avoided again within this time after its return waits longer. */
const relapseMs = 10_000;

/** The peers cannot carry an avoided instance's load if their failure rate grows by this much. */
const overloadRate = 0.03;
/** Nor can they if their latency grows by this factor, and beyond the mean latency of taking turns. */
const slowdownFactor = 1.5;
/** A needed instance takes turns for this long, unless it fails this often in a row, or its latency grows by this factor. */
const neededMs = 30_000;
const hopelessFailures = 20;
const hopelessFactor = 3;

export class LoadWatch {
  readonly unanswered = new Unanswered();
  readonly now: () => number;
  readonly #peers: Peers;
  readonly #headroom = new Headroom();
  /** The median latency of the typical instance. */
  #medianMs = Infinity;
  #lateMs = Infinity;
  /** `#medianMs` is computed again after this many latencies, but not before this time. */
  #latenciesLeft = 0;
  #medianDueAt = -Infinity;
  #results = 0;
  /** The value of `#results` when an instance last had half of the evidence for an avoidance. */
  #resultsAtDoubt = -Infinity;

  /** `zone` is the client's preferred zone. */
  constructor(zone: string | undefined, now: () => number) {
    this.#peers = new Peers(zone);
    this.now = now;
  }

  set(records: readonly InstanceRecord[]): void {
    this.#peers.set(records);
  }

  /** Starts to measure a request. Without `isTimed`, only its failure counts. */
  begin(record: InstanceRecord, isTimed: boolean): Trial {
    return new LoadTrial(this, record, isTimed);
  }

  /** Counts the requests that have become late. An instance that hangs is found this way, before any request ends. */
  sweep(now: number): void {
    const { unanswered } = this;
    for (let late = unanswered.oldest; late !== undefined; late = unanswered.oldest) {
      if (now - late.startedAt <= this.#lateMs) return;
      unanswered.delete(late);
      this.judge(late, 'slow', true, now);
    }
  }

  /** Returns the avoidance of an instance, if its peers have room for its turn. Ends it if they no longer do better. */
  avoidanceOf(record: InstanceRecord, now: number): Avoidance | undefined {
    const { load } = record;
    if (load.avoidance === undefined) return undefined;
    if (!this.#headroom.allowsSkipping(this.#medianMs, now)) return undefined;
    // A late answer is better than none.
    if (this.#headroom.isShedding(now) && load.isAnswering(now)) return undefined;
    if (this.#isNeeded(record, load.avoidance)) {
      const medianMsMax = hopelessFactor * Math.max(load.latestMs, this.#lateMs);
      load.need = { until: now + neededMs, medianMsMax };
      end(record, now);
    } else if (this.#peers.typical(record, 'failing', 'chance') >= normalChance) end(record, now);
    return load.avoidance;
  }

  /** Whether the service is full. Refusals can recur in step with the turns, so a doubt about one instance shifts them. */
  wantsStrictTurns(now: number): boolean {
    if (this.#headroom.isTimingOut(now)) return true;
    return (
      this.#headroom.isShedding(now) && this.#results - this.#resultsAtDoubt > this.#peers.size
    );
  }

  isProbeDue(record: InstanceRecord, avoidance: Avoidance, now: number): boolean {
    if (now >= avoidance.dueAt && record.service.calls >= avoidance.dueCalls) return true;
    return record.load.repeats === 0 && !this.#peers.isBusier(record);
  }

  /** Called when an avoided instance is chosen. The next probe waits for the result of this one. */
  probing(avoidance: Avoidance, now: number): void {
    avoidance.dueAt = Math.max(avoidance.dueAt, now + waits[0].ms);
  }

  addLatency({ load }: InstanceRecord, ms: number, now: number): void {
    load.addLatency(ms, now);
    this.#headroom.answered(load, ms, now);
    this.#latenciesLeft -= 1;
    if (this.#latenciesLeft > 0 || now < this.#medianDueAt) return;
    this.#medianDueAt = now + this.#peers.size * medianMsPerInstance;
    this.#latenciesLeft = Math.min(this.#peers.size, this.#results);
    this.#medianMs = this.#peers.medianMs() ?? Infinity;
    this.#lateMs = Math.max(this.#medianMs * lateFactor, this.#medianMs + lateMarginMs);
  }

  /** Counts the result of a request. `waitedMs` is how long it has waited, if its response had not begun. */
  ended(request: Timed, result: TrialResult, waitedMs: number, now: number): void {
    // Many callers cancel a request with a timer of their own, so only the wait shows that it is a timeout.
    const isSilent = result === 'unanswered' || result === 'unknown';
    const isTimeout = isSilent && waitedMs > timeoutFactor * this.#medianMs;
    if (isTimeout) {
      // Otherwise an instance that hangs would keep the good latency of its last response.
      request.record.load.latestMs = Infinity;
      this.#headroom.gaveUp(request.record.load, waitedMs, now);
    }
    if (result === 'shed' || result === 'unavailable') request.record.load.hasShed = true;
    if (result !== 'unknown') this.judge(request, 'failing', result !== 'success', now);
  }

  /** Counts whether a request had one kind of fault. */
  judge(request: Timed, fault: Fault, hasFault: boolean, now: number): void {
    const { record } = request;
    const { load } = record;
    // A request from before the avoidance says nothing new.
    if (load.avoidance !== undefined && request.probed !== load.avoidance) return;
    const faults = load[fault];
    faults.add(hasFault);
    if (fault === 'failing') this.#results += 1;
    if (load.avoidance !== undefined) this.#probed(request, load.avoidance, fault, hasFault, now);
    else if (hasFault) this.#suspect(record, fault, now);
    else faults.evidence = Math.max(0, faults.evidence - Math.LN2);
  }

  /** Whether the service does worse without the instance than it would if all took turns. */
  #isNeeded(record: InstanceRecord, { fault, before }: Avoidance): boolean {
    const { load } = record;
    if (load.failing.inARow >= hopelessFailures) return false;
    const failureRate = this.#peers.typical(record, 'failing', 'rate');
    if (failureRate > before.failureRate + overloadRate) return true;
    // While a request is unanswered, the latest latency may be outdated.
    if (fault !== 'slow' || load.unanswered > 0 || load.repeats === 0) return false;
    const inTurnsMs =
      before.medianMs + this.#peers.shareOf(record) * (load.latestMs - before.medianMs);
    return this.#medianMs > Math.max(inTurnsMs, before.medianMs * slowdownFactor);
  }

  #suspect(record: InstanceRecord, fault: Fault, now: number): void {
    const { load } = record;
    const chance = this.#chanceOf(record, fault);
    load[fault].evidence = Math.min(load[fault].evidence + evidenceOf(chance), evidenceToAvoid);
    if (load[fault].evidence >= evidenceToAvoid / 2) this.#resultsAtDoubt = this.#results;
    if (load[fault].evidence < evidenceToAvoid || chance >= normalChance) return;
    const { need } = load;
    const isHopeless = load.failing.inARow >= hopelessFailures;
    if (need && now < need.until && load.medianMs <= need.medianMsMax && !isHopeless) return;
    if (fault === 'slow' && !this.#peers.canSpare(record)) return;
    // Under high load, queues come and go at every instance, so a repetition proves nothing.
    const isRelapse = now - load.returnedAt < relapseMs && chance < rareChance;
    this.#avoid(record, fault, isRelapse ? load.repeats + 1 : 0, now);
  }

  #probed(probe: Timed, avoidance: Avoidance, fault: Fault, hasFault: boolean, now: number): void {
    const { record } = probe;
    // Only its result shows whether the instance still fails.
    if (fault === 'slow' && avoidance.fault === 'failing') return;
    probe.probed = undefined;
    const chance = hasFault ? this.#chanceOf(record, fault) : 1;
    if (chance >= normalChance) return end(record, now);
    avoidance.evidence += evidenceOf(chance);
    if (avoidance.evidence < evidenceToProlong) avoidance.dueAt = now;
    else this.#avoid(record, fault, record.load.repeats + 1, now);
  }

  #avoid(record: InstanceRecord, fault: Fault, repeats: number, now: number): void {
    const { load, service } = record;
    const { ms, calls } = waits[repeats] ?? waits[2];
    load.repeats = repeats;
    load.avoidance = {
      fault,
      dueAt: now + ms,
      dueCalls: service.calls + calls,
      evidence: 0,
      before: load.avoidance?.before ?? {
        medianMs: this.#medianMs,
        failureRate: this.#peers.typical(record, 'failing', 'rate'),
      },
    };
  }

  #chanceOf(record: InstanceRecord, fault: Fault): number {
    // A young client has seen too few responses to know that late ones are rare.
    const least = fault === 'slow' ? 1 / (this.#results + 2) : 0;
    return Math.max(this.#peers.typical(record, fault, 'chance'), chanceMin, least);
  }
}

function end({ load }: InstanceRecord, now: number): void {
  load.avoidance = undefined;
  load.returnedAt = now;
  load.slow.evidence /= 2;
  load.failing.evidence /= 2;
}

/** An instance that has recovered can be a little late by chance. That must not cost it another whole period. */
function probeAgainIfBetter({ load }: InstanceRecord, ms: number, now: number): void {
  if (load.avoidance?.fault !== 'slow' || ms >= load.latestMs / 2) return;
  load.avoidance.dueAt = now;
  load.avoidance.dueCalls = 0;
}

class LoadTrial implements Trial, Timed {
  readonly record: InstanceRecord;
  readonly startedAt: number;
  probed: Avoidance | undefined;
  older: Timed | undefined;
  newer: Timed | undefined;
  readonly #watch: LoadWatch;
  readonly #isProbe: boolean;
  #isUnanswered: boolean;
  #isOver = false;

  constructor(watch: LoadWatch, record: InstanceRecord, isTimed: boolean) {
    this.#watch = watch;
    this.record = record;
    this.startedAt = watch.now();
    this.probed = record.load.avoidance;
    this.#isProbe = this.probed !== undefined;
    this.#isUnanswered = isTimed;
    if (!isTimed) return;
    record.load.unanswered += 1;
    watch.unanswered.add(this);
  }

  answered(): void {
    this.#stopTiming(true, this.#watch.now());
  }

  end(result: TrialResult): void {
    if (this.#isOver) return;
    this.#isOver = true;
    const now = this.#watch.now();
    const waitedMs = this.#isUnanswered ? now - this.startedAt : 0;
    // The latency of a failure does not count, because quick errors would make the instance look fast.
    this.#stopTiming(result === 'success', now);
    this.#watch.ended(this, result, waitedMs, now);
  }

  #stopTiming(isAnswer: boolean, now: number): void {
    if (!this.#isUnanswered) return;
    const watch = this.#watch;
    this.#isUnanswered = false;
    this.record.load.unanswered -= 1;
    // After this process was blocked, all requests are late. Counting them oldest first spreads them over the instances.
    watch.sweep(now);
    const isInTime = watch.unanswered.delete(this);
    if (isAnswer && isInTime) watch.judge(this, 'slow', false, now);
    if (isAnswer && this.#isProbe) probeAgainIfBetter(this.record, now - this.startedAt, now);
    if (isAnswer) watch.addLatency(this.record, now - this.startedAt, now);
  }
}
