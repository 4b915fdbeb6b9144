/**
 * A load balancer for grpc-js that chooses among the connections of a channel. `Connections` keeps them, unless the user
 * has named a balancer such as `pick_first`. It also cancels calls to a dead machine. Such a machine never closes its
 * connections, so a call without a deadline would wait for ever.
 */

import { experimental, Metadata } from '@grpc/grpc-js';

import { addressOf } from '../routing/address-of.ts';
import { shuffle } from '../../utils/random.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { inCallerContext } from './caller-context.ts';
import type { ChannelInstances } from './channel-instances.ts';
import { Connections, queued } from './connections.ts';
import { withCreateCall } from './grpc-internals.ts';
import type { RealSubchannel, Subchannel } from './grpc-internals.ts';
import { InnerBalancer } from './inner-balancer.ts';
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

/** The key of the attribute with which the resolver says that its first list is still to come. */
export const awaitedKey = `${instancesKey}.awaited`;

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
  readonly #connections: Connections;
  readonly #inner: InnerBalancer;
  #channel: ChannelInstances | undefined;
  /** The instance for which each subchannel was created. Used when the registry no longer lists that instance. */
  readonly #firstInstances = new WeakMap<RealSubchannel, ServiceInstance>();
  readonly #watched = new WeakMap<Subchannel, Subchannel>();
  /** The result that sends a call to an instance, and the picker of the connection that it uses. */
  readonly #picks = new WeakMap<
    ServiceInstance,
    { readonly picker: experimental.Picker; readonly result: experimental.PickResult }
  >();
  /** The current picker of the inner balancer. */
  #picker: experimental.Picker | undefined;
  /** Gives the channel the current picker, which makes it try its queued calls again. */
  #publish: () => void = () => undefined;
  #isCatchingUp = false;

  constructor(helper: experimental.ChannelControlHelper) {
    const childHelper = experimental.createChildChannelControlHelper(helper, {
      createSubchannel: (address, args) => {
        const subchannel = helper.createSubchannel(address, args);
        const instance = this.#channel?.at(subchannel.getAddress());
        if (instance !== undefined)
          this.#firstInstances.set(subchannel.getRealSubchannel(), instance);
        return subchannel;
      },
      updateState: (state, picker, error) => {
        this.#picker = picker;
        const pick: experimental.Picker['pick'] = (args) =>
          inCallerContext(args, this.#pick(picker, args));
        this.#publish = () => helper.updateState(state, { pick }, error);
        this.#publish();
      },
    });
    this.#connections = new Connections(childHelper);
    this.#inner = new InnerBalancer(childHelper, () => this.#proposal());
  }

  updateAddressList(...[endpoints, config, options, note]: AddressUpdate): boolean {
    if (!(config instanceof LossBalancerConfig)) return false;
    const inner = experimental.selectLbConfigFromList(config.inner, true);
    if (inner === null) return false;
    if (awaitedKey in options) {
      this.#connections.wait();
      return true;
    }
    if (endpoints.ok) this.#channel = options[instancesKey] as ChannelInstances | undefined;
    if (!endpoints.ok || endpoints.value.length === 0) {
      // `pick_first` would keep calling the instance that it has picked.
      this.destroy();
      // After an empty list, the resolver reports an error that tells the callers more.
      if (!endpoints.ok) this.#connections.fail(endpoints.error.details);
      return true;
    }
    const channel = this.#channel;
    if (channel === undefined)
      return this.#inner.child.updateAddressList(endpoints, inner, options, note);
    channel.isConnected = (instance) => this.#connections.ready.has(addressOf(instance));
    channel.hasAlternative = () => this.#hasAlternative(channel);
    if (inner.getLoadBalancerName() === 'round_robin') {
      this.#connections.update(channel.byAddress, options, note);
      return true;
    }
    return this.#inner.update({ instances: channel.instances, config: inner, options, note });
  }

  exitIdle(): void {
    this.#inner.child.exitIdle();
  }

  resetBackoff(): void {
    this.#inner.child.resetBackoff();
  }

  destroy(): void {
    this.#connections.destroy();
    this.#inner.destroy();
  }

  getTypeName(): string {
    return typeName;
  }

  #pick(picker: experimental.Picker, args: experimental.PickArgs): experimental.PickResult {
    const channel = this.#channel;
    if (channel === undefined) return picker.pick(args);
    if (this.#catchUp(channel)) return queued;
    if (channel.takesTurns) return this.#pickInTurn(channel, args) ?? picker.pick(args);
    const picked = bestPick(picker, args, channel);
    const { subchannel } = picked;
    if (subchannel === null) return picked;
    return {
      ...picked,
      subchannel: this.#watched.get(subchannel) ?? this.#watch(subchannel, channel),
    };
  }

  /**
   * No call may use an outdated list. Applies a delayed update, and returns whether calls must wait for the resolver's
   * report of it, which takes one microtask.
   */
  #catchUp({ updates }: ChannelInstances): boolean {
    if (updates.flush()) {
      this.#isCatchingUp = true;
      void Promise.resolve().then(() => {
        this.#isCatchingUp = false;
        this.#publish();
      });
    }
    return this.#isCatchingUp;
  }

  #pickInTurn(
    channel: ChannelInstances,
    args: experimental.PickArgs,
  ): experimental.PickResult | undefined {
    const { ready } = this.#connections;
    if (ready.size === 0) return undefined;
    const ordered = (): ServiceInstance[] =>
      shuffle(channel.instances.filter(channel.isConnected), Math.random);
    const instance = channel.balancer.next(ordered);
    const picker = instance && ready.get(addressOf(instance));
    if (instance === undefined || picker === undefined) return undefined;
    const known = this.#picks.get(instance);
    if (known?.picker === picker) return known.result;
    const picked = picker.pick(args);
    const subchannel = picked.subchannel && this.#watch(picked.subchannel, channel, instance);
    const result = { ...picked, subchannel };
    this.#picks.set(instance, { picker, result });
    return result;
  }

  /** Asks the picker up to once for each instance, because a balancer of grpc-js does not list its connections. */
  #hasAlternative(channel: ChannelInstances): boolean {
    channel.updates.flush();
    return channel.instances.some(() => {
      const instance = this.#proposal();
      return instance !== undefined && channel.balancer.isReachable(instance);
    });
  }

  /** The listed instance to which the picker would send a call now. */
  #proposal(): ServiceInstance | undefined {
    const picked = this.#picker?.pick({ metadata: new Metadata(), extraPickInfo: {} });
    return this.#channel?.at(picked?.subchannel?.getAddress() ?? '');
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
