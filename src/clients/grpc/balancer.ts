/**
 * A load balancer for grpc-js that ends calls to lost instances, and avoids outliers. When a machine
 * disappears, nothing closes its connections, so a call without a deadline would otherwise wait for ever.
 * Another balancer inside this one chooses the instance for each call.
 */

import { experimental } from '@grpc/grpc-js';

import { addressOf } from '../ejections.ts';
import type { SilenceWatch } from '../silence-watch.ts';
import { Standing } from '../standing.ts';
import type { Rank, StandingOptions } from '../standing.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { watchedSubchannel } from './watched-call.ts';

type Subchannel = experimental.SubchannelInterface;
type AddressUpdate = Parameters<experimental.LoadBalancer['updateAddressList']>;

/**
 * A list of balancers, as in `loadBalancingConfig` of a service configuration: grpc-js uses the first that it
 * knows.
 */
export type BalancerChoice = Parameters<typeof experimental.selectLbConfigFromList>[0];

const typeName = 'folkmoot';

/** Because of this prefix, grpc-js does not open new connections when the value changes. */
const attributeKey = `${experimental.SUBCHANNEL_ARGS_EXCLUDE_KEY_PREFIX}.folkmoot`;

/** What the resolver passes to the balancer together with the addresses. */
interface Known {
  readonly instances: readonly ServiceInstance[];
  readonly byAddress: ReadonlyMap<string, ServiceInstance>;
  readonly silences: SilenceWatch;
  /** `undefined`: all instances are used alike. */
  readonly standing:
    { readonly options: StandingOptions; readonly countAll: (zone: string) => number } | undefined;
}

export function knownToBalancer(
  instances: readonly ServiceInstance[],
  others: Omit<Known, 'instances' | 'byAddress'>,
): Readonly<Record<string, unknown>> {
  const byAddress = new Map(instances.map((instance) => [addressOf(instance), instance]));
  return { [attributeKey]: { ...others, instances, byAddress } satisfies Known };
}

/** Balancers are global in grpc-js. Registering this one again changes nothing. */
export function registerBalancer(): void {
  experimental.registerLoadBalancerType(typeName, LossBalancer, LossBalancerConfig);
}

/**
 * Wraps `inner` into this balancer. `inner` also follows it in the list, for copies of grpc-js in which this
 * balancer is not registered.
 */
export function withLossBalancer(inner: BalancerChoice): BalancerChoice {
  return [{ [typeName]: { inner } }, ...inner];
}

class LossBalancerConfig implements experimental.TypedLoadBalancingConfig {
  readonly inner: BalancerChoice;

  constructor(inner: BalancerChoice = []) {
    this.inner = inner;
  }

  static createFromJson({ inner }: { readonly inner?: BalancerChoice }): LossBalancerConfig {
    return new LossBalancerConfig(inner);
  }

  getLoadBalancerName(): string {
    return typeName;
  }

  toJsonObject(): object {
    return { [typeName]: { inner: this.inner } };
  }
}

class LossBalancer implements experimental.LoadBalancer {
  readonly #inner: experimental.ChildLoadBalancerHandler;
  #known: Known | undefined;
  #standing: Standing | undefined;
  /** The instances of subchannels that may still be used when their address is no longer listed. */
  readonly #firstInstances = new WeakMap<Subchannel, ServiceInstance>();

  constructor(helper: experimental.ChannelControlHelper) {
    this.#inner = new experimental.ChildLoadBalancerHandler(
      experimental.createChildChannelControlHelper(helper, {
        createSubchannel: (address, args) => {
          const subchannel = helper.createSubchannel(address, args);
          const instance = this.#known?.byAddress.get(subchannel.getAddress());
          if (instance !== undefined) this.#firstInstances.set(subchannel, instance);
          return subchannel;
        },
        updateState: (state, picker, error) => {
          helper.updateState(
            state,
            { pick: (asked) => this.#watched(this.#pick(picker, asked)) },
            error,
          );
        },
      }),
    );
  }

  updateAddressList(...[endpoints, config, options, note]: AddressUpdate): boolean {
    if (!(config instanceof LossBalancerConfig)) return false;
    const inner = experimental.selectLbConfigFromList(config.inner, true);
    if (inner === null) return false;
    // An update after an error has no instances, and leaves the connections as they are.
    this.#known = (options[attributeKey] as Known | undefined) ?? this.#known;
    const standing = this.#known?.standing;
    if (standing !== undefined) {
      const { options: given, countAll } = standing;
      this.#standing ??= new Standing(given, countAll, () => performance.now(), Math.random);
    }
    return this.#inner.updateAddressList(endpoints, inner, options, note);
  }

  exitIdle(): void {
    this.#inner.exitIdle();
  }

  resetBackoff(): void {
    this.#inner.resetBackoff();
  }

  destroy(): void {
    this.#inner.destroy();
  }

  getTypeName(): string {
    return typeName;
  }

  /**
   * Lets the inner balancer pick again until it picks an instance of the best rank: `round_robin` has another
   * one each time.
   */
  #pick(picker: experimental.Picker, asked: experimental.PickArgs): experimental.PickResult {
    let picked = picker.pick(asked);
    const standing = this.#standing;
    if (standing === undefined || this.#known === undefined) return picked;
    const { instances } = this.#known;
    standing.observe(instances);
    let best = picked;
    let bestRank = this.#rank(picked, standing);
    for (let tries = 1; bestRank > 0 && tries < instances.length; tries += 1) {
      const { subchannel } = picked;
      picked = picker.pick(asked);
      // `pick_first` has no other one.
      if (picked.subchannel === subchannel) break;
      const rank = this.#rank(picked, standing);
      if (rank < bestRank) [best, bestRank] = [picked, rank];
    }
    return best;
  }

  #rank({ subchannel }: experimental.PickResult, standing: Standing): Rank {
    const instance = subchannel && this.#known?.byAddress.get(subchannel.getAddress());
    return instance ? standing.rank(instance) : 0;
  }

  #watched(picked: experimental.PickResult): experimental.PickResult {
    const { subchannel } = picked;
    if (subchannel === null || this.#known === undefined) return picked;
    const { byAddress, silences } = this.#known;
    const instance = byAddress.get(subchannel.getAddress()) ?? this.#firstInstances.get(subchannel);
    if (instance === undefined) return picked;
    const watch = { instance, silences, standing: this.#standing };
    return { ...picked, subchannel: watchedSubchannel(subchannel, watch) };
  }
}
