/**
 * A load balancer for grpc-js that wraps another balancer, such as `round_robin`. The inner balancer keeps the
 * connections, and Folkmoot chooses among them. It also cancels calls to a dead machine. Such a machine never closes
 * its connections, so a call without a deadline would wait for ever.
 */

import { experimental, Metadata } from '@grpc/grpc-js';

import { addressOf } from '../address-of.ts';
import { shuffle } from '../../model/random.ts';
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

/** The instances that one picker has a connection to, each with the result that sends a call there. */
interface Connected {
  readonly picker: experimental.Picker;
  readonly instances: readonly ServiceInstance[];
  readonly picks: ReadonlyMap<ServiceInstance, experimental.PickResult>;
}

class LossBalancer implements experimental.LoadBalancer {
  readonly #inner: experimental.ChildLoadBalancerHandler;
  #channel: ChannelInstances | undefined;
  /** The instance for which each subchannel was created. Used when the registry no longer lists that instance. */
  readonly #firstInstances = new WeakMap<RealSubchannel, ServiceInstance>();
  readonly #watched = new WeakMap<Subchannel, Subchannel>();
  /** The current picker of the inner balancer. */
  #picker: experimental.Picker | undefined;
  #connected: Connected | undefined;
  /** The number of endpoints that the inner balancer has. */
  #endpoints = 0;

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
    const channel = this.#channel;
    if (channel !== undefined) {
      channel.isConnected = (instance) => this.#picks(channel).has(instance);
      channel.hasAlternative = () =>
        [...this.#picks(channel).keys()].some((instance) => channel.balancer.isSound(instance));
    }
    if (endpoints.ok) this.#endpoints = endpoints.value.length;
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
    if (channel.takesTurns) return this.#pickInTurn(channel) ?? picker.pick(args);
    const picked = bestPick(picker, args, channel);
    const { subchannel } = picked;
    if (subchannel === null) return picked;
    return {
      ...picked,
      subchannel: this.#watched.get(subchannel) ?? this.#watch(subchannel, channel),
    };
  }

  #pickInTurn(channel: ChannelInstances): experimental.PickResult | undefined {
    const picks = this.#picks(channel);
    if (picks.size === 0) return undefined;
    const { balancer } = channel;
    const ordered = (): ServiceInstance[] => shuffle([...picks.keys()], Math.random);
    const instance = balancer.next(ordered);
    return instance && picks.get(instance);
  }

  /** Finds the connections by asking the inner picker once for each instance, because it does not list them. */
  #picks(channel: ChannelInstances): Connected['picks'] {
    const [picker, known, { instances }] = [this.#picker, this.#connected, channel];
    if (picker === undefined) return new Map();
    if (known?.picker === picker && known.instances === instances) return known.picks;
    const args = { metadata: new Metadata(), extraPickInfo: {} };
    // The picker may still have the endpoints of a longer list.
    const turns = Math.max(instances.length, this.#endpoints);
    const results = Array.from({ length: turns }, () => picker.pick(args));
    const byAddress = new Map(results.map((one) => [one.subchannel?.getAddress(), one]));
    const picks = new Map<ServiceInstance, experimental.PickResult>();
    for (const instance of instances) {
      const picked = byAddress.get(addressOf(instance));
      if (!picked?.subchannel) continue;
      picks.set(instance, {
        ...picked,
        subchannel: this.#watch(picked.subchannel, channel, instance),
      });
    }
    this.#connected = { picker, instances, picks };
    return picks;
  }

  /** Wraps a subchannel to monitor its calls. `chosen` tells apart the instances that share an address. */
  #watch(subchannel: Subchannel, channel: ChannelInstances, chosen?: ServiceInstance): Subchannel {
    const real = subchannel.getRealSubchannel();
    const watched = withCreateCall(
      subchannel,
      (create) => (metadata, host, method, listener, id) => {
        const instance = chosen ?? channel.at(real.getAddress()) ?? this.#firstInstances.get(real);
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
    if (chosen === undefined) this.#watched.set(subchannel, watched);
    return watched;
  }
}

/** Lets the inner picker propose instances until one is fine, and returns the result for the best of them. */
function bestPick(
  picker: experimental.Picker,
  args: experimental.PickArgs,
  channel: ChannelInstances,
): experimental.PickResult {
  const results = new Map<ServiceInstance, experimental.PickResult>();
  const first = picker.pick(args);
  function* proposals(): Generator<ServiceInstance> {
    for (let count = 0; count < channel.instances.length; count += 1) {
      const picked = count === 0 ? first : picker.pick(args);
      const instance = channel.at(picked.subchannel?.getAddress() ?? '');
      if (instance === undefined) return;
      results.set(instance, picked);
      yield instance;
    }
  }
  const best = channel.balancer.firstOf(proposals());
  return (best && results.get(best)) ?? first;
}
