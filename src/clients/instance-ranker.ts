/** Ranks the instances of a service for one client, using outlier detection, slow start, zones and pings. */

import type { Random } from '../model/random.ts';
import type { ServiceInstance } from '../registry/api.ts';
import { addressOf } from './address-of.ts';
import type { ServiceReader, RankingOptions } from './client-options.ts';
import { OutlierDetector } from './outlier-detector.ts';
import type { Trial } from './outlier-detector.ts';
import { meaningOf } from './service-host.ts';
import type { ServiceName } from './service-host.ts';
import type { SilenceWatch } from './silence-watch.ts';
import { SlowStart } from './slow-start.ts';
import { countInZone, ZonePreference } from './zone-preference.ts';

export interface RankingContext {
  readonly registry: ServiceReader;
  readonly options: RankingOptions;
  readonly silences: SilenceWatch;
  readonly now: () => number;
  readonly random: Random;
}

/** The ranks of an instance, from best (0) to worst. Each rank except `fine` is a reason to avoid the instance. */
export const ranks = {
  fine: 0,
  warmingUp: 1,
  otherZone: 2,
  outlier: 3,
  /** The node is suspected of failure. Used only for gRPC. For HTTP, the registry already sorts such nodes last. */
  suspected: 4,
  /** A connection failed recently. Used only for HTTP, because gRPC picks only connected instances. */
  refusing: 5,
  silent: 6,
} as const;

export class InstanceRanker {
  readonly #silences: SilenceWatch;
  readonly #detector: OutlierDetector | undefined;
  readonly #slowStart: SlowStart | undefined;
  readonly #zones: ZonePreference | undefined;
  #instances: readonly ServiceInstance[] = [];

  constructor(name: ServiceName, { registry, options, silences, now, random }: RankingContext) {
    const { outlierDetection, slowStart, preferZone } = options;
    const census = {
      usable: () => this.#instances.filter((instance) => !this.#isOutlier(instance)),
      countAll: (zone: string) => countInZone(registry, meaningOf(name, registry), zone),
    };
    this.#silences = silences;
    this.#zones = preferZone && new ZonePreference(preferZone, census, now, random);
    this.#detector = outlierDetection && new OutlierDetector(outlierDetection, now);
    this.#slowStart = slowStart && new SlowStart(slowStart, now, random);
  }

  /** Updates the ranking with all usable instances. Called once before each choice of an instance. */
  observe(instances: readonly ServiceInstance[]): void {
    this.#instances = instances;
    this.#detector?.observe(instances);
    this.#slowStart?.observe(instances);
    this.#zones?.observe();
  }

  rank(instance: ServiceInstance): number {
    if (this.#silences.isAvoided(instance)) return ranks.silent;
    if (this.#isOutlier(instance)) return ranks.outlier;
    if (this.#zones?.isPreferred(instance) === false) return ranks.otherZone;
    const isHeldBack = this.#slowStart?.isHeldBack(instance, this.#instances) === true;
    return isHeldBack ? ranks.warmingUp : ranks.fine;
  }

  /** Starts to measure a request for outlier detection. Returns `undefined` if outlier detection is off. */
  begin(instance: ServiceInstance): Trial | undefined {
    return this.#detector?.begin(addressOf(instance));
  }

  #isOutlier(instance: ServiceInstance): boolean {
    return this.#detector?.isEjected(addressOf(instance)) === true;
  }
}
