/**
 * A load balancer for grpc-js that wraps another balancer, such as `round_robin`. It avoids instances that are
 * unresponsive, suspected of failure or unhealthy. It also cancels calls to a dead machine. Such a machine never closes
 * its connections, so a call without a deadline would wait for ever.
 */

import { experimental, Metadata } from '@grpc/grpc-js';

import { ranks } from '../instance-ranker.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import type { ChannelInstances } from './channel-instances.ts';
import { withCreateCall } from './grpc-internals.ts';
import type { RealSubchannel, Subchannel } from './grpc-internals.ts';
import { WatchedCall } from './watched-call.ts';

type AddressUpdate = Parameters<experimental.LoadBalancer['updateAddressList']>;

/** A list of balancers, like gRPC's `loadBalancingConfig`. grpc-js uses the first entry that it supports. */
export type BalancerChoice = Parameters<typeof experimental.selectLbConfigFromList>[0];

const typeName = 'folkmoot';

/**
 * The key of the attribute that passes {@link ChannelInstances} from the resolver to the balancer. The key starts with
 * a special prefix, so that grpc-js keeps its connections when the attribute's value changes.
 */
export const instancesKey = `${experimental.SUBCHANNEL_ARGS_EXCLUDE_KEY_PREFIX}.folkmoot`;

/** Registers Folkmoot's balancer globally in grpc-js. Calling this again changes nothing. */
export function registerBalancer(): void {
  experimental.registerLoadBalancerType(typeName, LossBalancer, LossBalancerConfig);
}

/**
 * Returns the list of balancers for a service config. The first entry is Folkmoot's balancer, which wraps `inner`. The
 * entries of `inner` follow as a fallback, for a copy of grpc-js in which Folkmoot's balancer is not registered.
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
  #channel: ChannelInstances | undefined;
  /** The instance for which each subchannel was created. Used when the registry no longer lists that instance. */
  readonly #firstInstances = new WeakMap<RealSubchannel, ServiceInstance>();
  readonly #watched = new WeakMap<Subchannel, Subchannel>();
  /** The current picker of the inner balancer. */
  #picker: experimental.Picker | undefined;

  constructor(helper: experimental.ChannelControlHelper) {
    this.#inner = new experimental.ChildLoadBalancerHandler(
      experimental.createChildChannelControlHelper(helper, {
        createSubchannel: (address, args) => {
          const subchannel = helper.createSubchannel(address, args);
          const instance = this.#channel?.at(subchannel.getAddress());
          if (instance !== undefined)
            this.#firstInstances.set(subchannel.getRealSubchannel(), instance);
          return subchannel;
        },
        updateState: (state, picker, error) => {
          this.#picker = picker;
          helper.updateState(state, { pick: (args) => this.#pick(picker, args) }, error);
        },
      }),
    );
  }

  updateAddressList(...[endpoints, config, options, note]: AddressUpdate): boolean {
    if (!(config instanceof LossBalancerConfig)) return false;
    const inner = experimental.selectLbConfigFromList(config.inner, true);
    if (inner === null) return false;
    // A resolver update that reports an error has no attributes, so keep the previous `ChannelInstances`.
    this.#channel = (options[instancesKey] as ChannelInstances | undefined) ?? this.#channel;
    if (this.#channel !== undefined) this.#channel.hasAlternative = () => this.#hasAlternative();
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

  #pick(picker: experimental.Picker, args: experimental.PickArgs): experimental.PickResult {
    const channel = this.#channel;
    if (channel === undefined) return picker.pick(args);
    const picked = bestPick(picker, args, channel);
    const { subchannel } = picked;
    if (subchannel === null) return picked;
    return {
      ...picked,
      subchannel: this.#watched.get(subchannel) ?? this.#watch(subchannel, channel),
    };
  }

  #hasAlternative(): boolean {
    if (this.#picker === undefined || this.#channel === undefined) return false;
    const args = { metadata: new Metadata(), extraPickInfo: {} };
    const picked = bestPick(this.#picker, args, this.#channel);
    return picked.subchannel !== null && rankOf(picked, this.#channel) < ranks.suspected;
  }

  /** Wraps a subchannel to monitor its calls. */
  #watch(subchannel: Subchannel, channel: ChannelInstances): Subchannel {
    const real = subchannel.getRealSubchannel();
    const watched = withCreateCall(
      subchannel,
      (create) => (metadata, host, method, listener, id) => {
        const instance = channel.at(real.getAddress()) ?? this.#firstInstances.get(real);
        if (instance === undefined) return create(metadata, host, method, listener, id);
        return new WatchedCall(instance, channel, listener).start(
          create,
          metadata,
          host,
          method,
          id,
        );
      },
    );
    this.#watched.set(subchannel, watched);
    return watched;
  }
}

/** Calls `picker` repeatedly, and returns the result with the best rank. Stops early if the rank is `fine`. */
function bestPick(
  picker: experimental.Picker,
  args: experimental.PickArgs,
  channel: ChannelInstances,
): experimental.PickResult {
  const { instances, ranker } = channel;
  ranker.observe(instances);
  let picked = picker.pick(args);
  let best = picked;
  let bestRank = rankOf(picked, channel);
  for (let tries = 1; bestRank > ranks.fine && tries < instances.length; tries += 1) {
    const { subchannel } = picked;
    picked = picker.pick(args);
    // Stop if the inner balancer proposes the same subchannel again, as `pick_first` always does.
    if (picked.subchannel === subchannel) break;
    const rank = rankOf(picked, channel);
    if (rank < bestRank) [best, bestRank] = [picked, rank];
  }
  return best;
}

function rankOf({ subchannel }: experimental.PickResult, channel: ChannelInstances): number {
  return subchannel === null ? ranks.fine : channel.rankAt(subchannel.getAddress());
}
