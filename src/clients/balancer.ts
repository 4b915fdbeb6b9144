/** The one place that chooses an instance, for HTTP, gRPC and sockets. It ranks the instances by their records. */

import type { Random } from '../model/random.ts';
import type { ServiceInstance } from '../registry/api.ts';
import type { AvoidanceReason } from '../registry/lookup/avoidances.ts';
import type { RankingOptions, ServiceReader } from './client-options.ts';
import type { InstanceRecord, InstanceRecords } from './instance-records.ts';
import { LoadWatch } from './load-watch.ts';
import { OutlierDetector } from './outlier-detector.ts';
import { meaningOf } from './service-host.ts';
import type { ServiceName } from './service-host.ts';
import type { SilenceWatch } from './silence-watch.ts';
import { isHeldBack } from './slow-start.ts';
import { bothTrials } from './trial.ts';
import type { Trial } from './trial.ts';
import { Turns } from './turns.ts';
import { countInZone, ZonePreference } from './zone-preference.ts';

export interface BalancerContext {
  readonly registry: ServiceReader;
  readonly options: RankingOptions & { readonly isLoadAware: boolean };
  readonly records: InstanceRecords;
  readonly silences: SilenceWatch;
  readonly now: () => number;
  readonly random: Random;
}

/** The ranks of an instance, from best to worst. An instance is chosen only if none has a better rank. */
export const ranks = {
  fine: 0,
  warmingUp: 1,
  otherZone: 2,
  slow: 3,
  failing: 4,
  /** The weight is 0. */
  spare: 5,
  outlier: 6,
  /** The registry knows healthier instances: the node is suspected, for example. */
  suspected: 7,
  refusing: 8,
  silent: 9,
  /** A gRPC channel has no connection to the instance. */
  unconnected: 10,
} as const;

const reasons: ReadonlyMap<number, AvoidanceReason> = new Map(
  (['slow', 'failing', 'outlier', 'refusing', 'silent'] as const).map((name) => [
    ranks[name],
    name,
  ]),
);

/** The instances among which a client may choose. */
export interface Candidates {
  readonly instances: readonly ServiceInstance[];
  /** Returns all instances of the service, healthy or not. */
  listed(this: void): readonly ServiceInstance[];
  /** The best rank that an instance can have, by what only the client knows. */
  bestRank?(this: void, instance: ServiceInstance): number;
}

/** One choice of an instance. */
export interface Choice {
  /** Whether the request has a key, which only a released option may take away from its owner. */
  readonly isKeyed?: boolean;
  /** Whether the request has met trouble already, so that it must not be used to probe an avoided instance. */
  readonly isRepeat?: boolean;
  /** Proposes an instance quickly. It is called until an instance is fine, or until it returns `undefined`. */
  readonly propose?: (proposals: number) => ServiceInstance | undefined;
  /** Returns all instances that may be chosen, in order of preference. Called only if no proposal was fine. */
  readonly ordered: () => readonly ServiceInstance[];
}

export class Balancer {
  readonly #context: BalancerContext;
  readonly #turns: Turns;
  readonly #load: LoadWatch | undefined;
  readonly #detector: OutlierDetector | undefined;
  readonly #zones: ZonePreference | undefined;
  #candidates: Candidates | undefined;
  #records: readonly InstanceRecord[] = [];

  constructor(name: ServiceName, context: BalancerContext) {
    const { registry, options, now, random } = context;
    const { outlierDetection, preferZone, isLoadAware } = options;
    const countAll = (zone: string): number =>
      countInZone(registry, meaningOf(name, registry), zone);
    this.#context = context;
    this.#turns = new Turns(random);
    this.#zones = preferZone && new ZonePreference(preferZone, countAll, random);
    this.#detector = outlierDetection && new OutlierDetector(outlierDetection, now);
    if (isLoadAware || (preferZone && outlierDetection)) {
      this.#load = new LoadWatch(preferZone?.zone, now);
    }
  }

  /** Proposes the instances in turn. Two rounds' worth of turns hold at least one whole round. */
  readonly inTurn = (proposals: number): ServiceInstance | undefined =>
    proposals < 2 * this.#records.length ? this.#turns.next() : undefined;

  /** Called when the candidates have changed. */
  set(candidates: Candidates): void {
    const { records, now } = this.#context;
    const before = this.#records;
    const present = candidates.instances.map((instance) =>
      Object.assign(records.of(instance), { instance }),
    );
    // Instances that exist when the client starts, or that end an outage, do not count as new.
    for (const record of present) record.usableSince ??= before.length === 0 ? -Infinity : now();
    const kept = new Set(present);
    for (const record of before) if (!kept.has(record)) record.usableSince = undefined;
    const service = (present[0] ?? before[0])?.service;
    if (service && service.records.size > kept.size) records.keepOnly(service, candidates.listed());
    this.#candidates = candidates;
    this.#records = present;
    this.#turns.set(candidates.instances);
    this.#load?.set(present);
    this.#detector?.set(present);
    this.#zones?.set(present);
  }

  /** Returns the first instance with the best rank. */
  choose(choice: Choice): ServiceInstance | undefined {
    const now = this.#prepare(choice);
    let best = choice.propose?.(0);
    const rank = best === undefined ? Infinity : this.#rank(best, choice, now);
    if (rank !== ranks.fine) best = this.#search(best, rank, choice, now);
    const avoidance = best && this.#context.records.of(best).load.avoidance;
    if (avoidance !== undefined && this.#isJudged(best, choice))
      this.#load?.probing(avoidance, now);
    return best;
  }

  /** Whether the instance's node answers pings and is not suspected. */
  isSound(instance: ServiceInstance): boolean {
    return this.#rank(instance, { isRepeat: true }, this.#context.now()) < ranks.suspected;
  }

  /** Whether the instance should get a request only if no other can take it. */
  isAvoided(instance: ServiceInstance): boolean {
    return this.#rank(instance, { isRepeat: true }, this.#context.now()) >= ranks.slow;
  }

  /** Starts to measure a request. Returns `undefined` if no option needs the measurement. */
  begin(instance: ServiceInstance, isKeyed = false): Trial | undefined {
    const { records, options } = this.#context;
    const record = records.of(instance);
    const isTimed = options.isLoadAware && !isKeyed;
    // In a zone that fails, the peers for comparison are outside the zone, so their results count too.
    const isMeasured = isTimed || (this.#zones !== undefined && this.#detector !== undefined);
    const load = isMeasured ? this.#load?.begin(record, isTimed) : undefined;
    return bothTrials(load, this.#detector?.begin(record));
  }

  /** Looks for a better instance than the first proposal. */
  #search(
    first: ServiceInstance | undefined,
    firstRank: number,
    choice: Choice,
    now: number,
  ): ServiceInstance | undefined {
    let [best, bestRank] = [first, firstRank];
    let passed = first && new Map([[first, firstRank]]);
    const isFine = (instance: ServiceInstance): boolean => {
      const rank = this.#rank(instance, choice, now);
      if (rank < bestRank) [best, bestRank] = [instance, rank];
      if (rank >= ranks.slow) (passed ??= new Map()).set(instance, rank);
      return rank === ranks.fine;
    };
    for (let proposals = 1; ; proposals += 1) {
      const proposed = first && choice.propose?.(proposals);
      if (proposed === undefined) choice.ordered().some(isFine);
      if (proposed === undefined || isFine(proposed)) break;
    }
    if (passed !== undefined) this.#report(passed, bestRank);
    return best;
  }

  /** Brings the records up to date, and returns the time. */
  #prepare(choice: Choice): number {
    const now = this.#context.now();
    const [first] = this.#records;
    if (first !== undefined) first.service.calls += 1;
    this.#load?.sweep(now);
    this.#turns.isStrict = this.#load?.wantsStrictTurns(now) === true;
    this.#detector?.compareIfDue();
    this.#zones?.draw(now, (record) => {
      const { instance, outlier, refusedUntil } = record;
      const isAvoided = this.#isJudged(instance, choice) && this.#load?.avoidanceOf(record, now);
      const isRefusing = now < refusedUntil && this.#isJudged(instance, choice);
      return !isAvoided && !isRefusing && now >= (outlier?.ejectedUntil ?? 0);
    });
    return now;
  }

  /**
   * Whether the comparison with its peers can make this choice skip the instance. Outlier detection alone ejects too
   * few instances to give up a zone that fails, so it uses the comparison for the preferred zone.
   */
  #isJudged(instance: ServiceInstance | undefined, { isKeyed }: Pick<Choice, 'isKeyed'>): boolean {
    const { isLoadAware, preferZone, outlierDetection } = this.#context.options;
    if (isLoadAware && isKeyed !== true) return true;
    return Boolean(outlierDetection && preferZone && instance?.zone === preferZone.zone);
  }

  #rank(instance: ServiceInstance, choice: Omit<Choice, 'ordered'>, now: number): number {
    const own = this.#ownRank(this.#context.records.of(instance), choice, now);
    const bestRank = choice.isKeyed === true ? undefined : this.#candidates?.bestRank;
    return Math.max(own, bestRank?.(instance) ?? ranks.fine);
  }

  #ownRank(record: InstanceRecord, choice: Omit<Choice, 'ordered'>, now: number): number {
    const { options, silences, random } = this.#context;
    const { instance } = record;
    const { isKeyed = false, isRepeat = false } = choice;
    if (silences.isAvoided(instance)) return ranks.silent;
    if (now < record.refusedUntil) return ranks.refusing;
    if (now < (record.outlier?.ejectedUntil ?? 0)) return ranks.outlier;
    if (options.isLoadAware && !isKeyed && this.#turns.isSpare(instance)) return ranks.spare;
    const avoidance = this.#isJudged(instance, choice) && this.#load?.avoidanceOf(record, now);
    if (avoidance) {
      if (isRepeat || !this.#load?.isProbeDue(record, avoidance, now))
        return ranks[avoidance.fault];
      // A zone that gets no requests could never show that it has recovered.
      if (instance.zone === options.preferZone?.zone) return ranks.fine;
    }
    if (this.#zones?.isPreferred(instance) === false) return ranks.otherZone;
    // A slow start is drawn for each request, so it would spread one key over several instances.
    if (options.slowStart === undefined || isKeyed) return ranks.fine;
    const ageMs = now - (record.usableSince ?? now);
    return isHeldBack(options.slowStart, ageMs, random) ? ranks.warmingUp : ranks.fine;
  }

  #report(passed: ReadonlyMap<ServiceInstance, number>, chosenRank: number): void {
    const { registry, records } = this.#context;
    for (const [instance, rank] of passed) {
      const reason = reasons.get(rank);
      // A queue that is soon worked off is no news for an operator.
      const isBrief = reason === 'slow' && records.of(instance).load.repeats === 0;
      if (reason && rank > chosenRank && !isBrief) registry.avoidances?.add(instance, reason);
    }
  }
}
