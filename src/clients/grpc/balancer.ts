/**
 * A load balancer for grpc-js that chooses among the connections of a channel. `Connections` keeps them, unless the user
 * has named a balancer such as `pick_first`. It also cancels calls to a dead machine. Such a machine never closes its
 * connections, so a call without a deadline would wait for ever.
 */

import { connectivityState, experimental, Metadata } from '@grpc/grpc-js';

import { addressOf } from '../routing/address-of.ts';
import { shuffle } from '../../model/random.ts';
import { rendezvousHasher } from '../../model/rendezvous-hash.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { nextTick } from '../../system/next-turn.ts';
import type { ChannelInstances } from './channel-instances.ts';
import { Connections, endpointOf, queued } from './connections.ts';
import { withCreateCall } from './grpc-internals.ts';
import type { RealSubchannel, Subchannel } from './grpc-internals.ts';
import { WatchedCall } from './watched-call.ts';

type AddressUpdate = Parameters<experimental.LoadBalancer['updateAddressList']>;

/** A list of balancers, like gRPC's `loadBalancingConfig`. grpc-js uses the first entry that it supports. */
export type BalancerChoice = Parameters<typeof experimental.selectLbConfigFromList>[0];

const typeName = 'folkmoot';

/** Maximum number of endpoints for a balancer of grpc-js, which needs quadratic time for each update. */
export const innerEndpointsMax = 1_024;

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
  readonly #connections: Connections;
  readonly #inner: experimental.ChildLoadBalancerHandler;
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
  /** Selects this channel's part of a service that is too large for the inner balancer. */
  #subsetKey: string | undefined;
  #subset: readonly ServiceInstance[] | undefined;
  /** The inner balancer's list. */
  #given: experimental.Endpoint[] = [];
  /** Gives `pick_first` the latest list, which it needs only once it has lost its connection. */
  #postponed: (() => unknown) | undefined;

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
        // `pick_first` connects when its next call arrives, so it must get the latest list before that.
        if (this.#postponed && state !== connectivityState.READY)
          nextTick(() => this.#postponed?.());
        this.#publish = () =>
          helper.updateState(state, { pick: (args) => this.#pick(picker, args) }, error);
        this.#publish();
      },
    });
    this.#connections = new Connections(childHelper);
    this.#inner = new experimental.ChildLoadBalancerHandler(childHelper);
  }

  updateAddressList(...[endpoints, config, options, note]: AddressUpdate): boolean {
    if (!(config instanceof LossBalancerConfig)) return false;
    const inner = experimental.selectLbConfigFromList(config.inner, true);
    if (inner === null) return false;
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
      return this.#inner.updateAddressList(endpoints, inner, options, note);
    channel.isConnected = (instance) => this.#connections.ready.has(addressOf(instance));
    channel.hasAlternative = () => this.#hasAlternative(channel);
    if (inner.getLoadBalancerName() === 'round_robin') {
      this.#connections.update(channel.byAddress, options, note);
      return true;
    }
    const isPickFirst = inner.getLoadBalancerName() === 'pick_first';
    const update = (): boolean => {
      this.#postponed = undefined;
      const isTooLarge = endpoints.value.length > innerEndpointsMax;
      const before = this.#subset;
      const subset = (this.#subset = isTooLarge ? this.#subsetOf(channel) : undefined);
      if (subset?.every((instance, at) => instance === before?.[at])) return true;
      this.#given = subset?.map(endpointOf) ?? endpoints.value;
      const used = experimental.statusOrFromValue(this.#given);
      return this.#inner.updateAddressList(used, inner, options, note);
    };
    if (!isPickFirst || !this.#hasSettled(channel)) return update();
    this.#postponed = update;
    return true;
  }

  exitIdle(): void {
    this.#inner.exitIdle();
  }

  resetBackoff(): void {
    this.#inner.resetBackoff();
  }

  destroy(): void {
    this.#connections.destroy();
    this.#inner.destroy();
    this.#subset = undefined;
    this.#postponed = undefined;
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
      const instance = this.#proposal(channel);
      return instance !== undefined && channel.balancer.isReachable(instance);
    });
  }

  /** Whether `pick_first` will stay with a listed instance. If its own list lacks that one, it is dialling others. */
  #hasSettled(channel: ChannelInstances): boolean {
    const picked = this.#proposal(channel);
    if (picked === undefined) return false;
    const address = addressOf(picked);
    return this.#given.some(({ addresses }) =>
      addresses.some((one) => experimental.subchannelAddressToString(one) === address),
    );
  }

  /** The listed instance to which the picker would send a call now. */
  #proposal(channel: ChannelInstances): ServiceInstance | undefined {
    const picked = this.#picker?.pick({ metadata: new Metadata(), extraPickInfo: {} });
    return channel.at(picked?.subchannel?.getAddress() ?? '');
  }

  /** Each channel has a subset of its own, so that all instances get calls. A change moves at most one endpoint. */
  #subsetOf({ instances }: ChannelInstances): readonly ServiceInstance[] {
    if (this.#subsetKey === undefined) {
      this.#subsetKey = String(Math.random());
      const message = `A gRPC channel uses only ${innerEndpointsMax} of ${instances.length} instances. To use all, name no load balancer, or round_robin.`;
      process.emitWarning(message, { type: 'FolkmootWarning', code: 'FOLKMOOT_GRPC_SUBSET' });
    }
    const hash = rendezvousHasher(this.#subsetKey);
    const hashes = new Float64Array(instances.map(({ node, id }) => hash([node, id])));
    const limit = hashes.toSorted()[innerEndpointsMax] ?? Infinity;
    return instances.filter((_, at) => (hashes[at] as number) < limit);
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
