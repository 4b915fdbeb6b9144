/** The state that a gRPC channel's resolver shares with its load balancer: the service instances and their ranking. */

import type { Metadata } from '@grpc/grpc-js';

import { addressOf } from '../address-of.ts';
import type { ServiceName } from '../service-host.ts';
import type { SilenceWatch } from '../silence-watch.ts';
import { ranks, InstanceRanker } from '../instance-ranker.ts';
import type { RankingContext } from '../instance-ranker.ts';
import type { ServiceInstance } from '../../registry/api.ts';

/** Returns whether grpc-js would retry a call that ends with the status `UNAVAILABLE`. */
export type RetryRule = (method: string, metadata: Metadata) => boolean;

export class ChannelInstances {
  readonly ranker: InstanceRanker;
  readonly silences: SilenceWatch;
  readonly isRetried: RetryRule;
  /** Whether a new call could go to a node that answers pings and is not suspected. The balancer sets this field. */
  hasAlternative: () => boolean = () => false;
  #instances: readonly ServiceInstance[] = [];
  #byAddress: ReadonlyMap<string, ServiceInstance> = new Map();

  constructor(name: ServiceName, context: RankingContext, isRetried: RetryRule) {
    this.ranker = new InstanceRanker(name, context);
    this.silences = context.silences;
    this.isRetried = isRetried;
  }

  get instances(): readonly ServiceInstance[] {
    return this.#instances;
  }

  set instances(instances: readonly ServiceInstance[]) {
    this.#instances = instances;
    this.#byAddress = new Map(instances.map((instance) => [addressOf(instance), instance]));
  }

  at(address: string): ServiceInstance | undefined {
    return this.#byAddress.get(address);
  }

  rankAt(address: string): number {
    const instance = this.at(address);
    if (instance === undefined) return ranks.fine;
    const rank = this.ranker.rank(instance);
    const isSuspected = instance.nodeStatus === 'suspect' || instance.nodeStatus === 'failed';
    return isSuspected ? Math.max(rank, ranks.suspected) : rank;
  }
}
