/** Ranks the instances of one name for a client: by their responses, their age, their zone, and their machine. */

import type { Random } from '../model/random.ts';
import type { ServiceInstance } from '../registry/api.ts';
import { addressOf } from './address-of.ts';
import type { ServiceReader, StandingOptions } from './client-options.ts';
import { OutlierDetector } from './outlier-detector.ts';
import type { Trial } from './outlier-detector.ts';
import { meaningOf } from './service-host.ts';
import type { ServiceName } from './service-host.ts';
import type { SilenceWatch } from './silence-watch.ts';
import { SlowStart } from './slow-start.ts';
import { countInZone, ZonePreference } from './zone-preference.ts';

export interface StandingContext {
  readonly registry: ServiceReader;
  readonly options: StandingOptions;
  readonly silences: SilenceWatch;
  readonly now: () => number;
  readonly random: Random;
}

/** The reasons to avoid an instance. A request goes to an instance of the lowest rank. */
export const ranks = {
  fine: 0,
  warmingUp: 1,
  otherZone: 2,
  outlier: 3,
  /** Only gRPC uses this rank. For the HTTP clients, `resolve` already puts suspected instances last. */
  suspected: 4,
  /** Only the HTTP clients use this rank. A gRPC channel never picks an instance to which it has no connection. */
  refusing: 5,
  silent: 6,
} as const;

export class Standing {
  readonly #silences: SilenceWatch;
  readonly #detector: OutlierDetector | undefined;
  readonly #slowStart: SlowStart | undefined;
  readonly #zones: ZonePreference | undefined;
  #instances: readonly ServiceInstance[] = [];

  constructor(name: ServiceName, { registry, options, silences, now, random }: StandingContext) {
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

  /** Called once before each choice, with all candidates. */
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

  /** Called when a request is sent to an instance. Returns `undefined` if outlier detection is off. */
  begin(instance: ServiceInstance): Trial | undefined {
    return this.#detector?.begin(addressOf(instance));
  }

  #isOutlier(instance: ServiceInstance): boolean {
    return this.#detector?.isEjected(addressOf(instance)) === true;
  }
}
