/**
 * Runs a load balancer of grpc-js, and decides which endpoints it gets and when. Such a balancer creates a subchannel
 * for every endpoint at each update, in quadratic time.
 */

import { connectivityState, experimental } from '@grpc/grpc-js';
import type { ChannelOptions } from '@grpc/grpc-js';

import { rendezvousHasher } from '../../model/rendezvous-hash.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { nextTick } from '../../system/next-turn.ts';
import { addressOf } from '../routing/address-of.ts';
import { endpointOf, queued } from './connections.ts';

const { CONNECTING, IDLE, READY, TRANSIENT_FAILURE } = connectivityState;

/** Maximum number of endpoints for a balancer of grpc-js. */
export const innerEndpointsMax = 1_024;

/**
 * `pick_first` dials its endpoints in order, so at first it gets only this many. If they all fail, or the timeout passes,
 * it gets the whole list. The timeout is below the 250 ms after which `pick_first` would dial the next endpoint.
 */
export const shortList = { endpoints: 64, timeoutMs: 200 } as const;

export interface InstanceList {
  readonly instances: readonly ServiceInstance[];
  readonly config: experimental.TypedLoadBalancingConfig;
  readonly options: ChannelOptions;
  readonly note: string;
}

export class InnerBalancer {
  readonly child: experimental.ChildLoadBalancerHandler;
  /** The listed instance to which the channel would send a call now. */
  readonly #proposal: () => ServiceInstance | undefined;
  /** Each channel has a subset of its own, so that all instances get calls. */
  readonly #hash = rendezvousHasher(String(Math.random()));
  #hasWarned = false;
  #state = IDLE;
  #latest: InstanceList | undefined;
  /** The instances that the balancer has. */
  #given: readonly ServiceInstance[] = [];
  /** `pick_first` needs the latest list only once it has lost its connection. */
  #isPostponed = false;
  /** Whether the balancer has only the short list. */
  #isShortened = false;
  /** The subchannels of the short list, by address. */
  readonly #subchannels = new Map<string, experimental.SubchannelInterface>();
  /** A failed or slow attempt to connect sets this, and a connection to a listed instance clears it. */
  #needsAll = false;
  #timer: NodeJS.Timeout | undefined;

  constructor(
    helper: experimental.ChannelControlHelper,
    proposal: () => ServiceInstance | undefined,
  ) {
    this.#proposal = proposal;
    this.child = new experimental.ChildLoadBalancerHandler(
      experimental.createChildChannelControlHelper(helper, {
        createSubchannel: (address, args) => {
          const subchannel = helper.createSubchannel(address, args);
          if (this.#isShortened) this.#subchannels.set(subchannel.getAddress(), subchannel);
          return subchannel;
        },
        updateState: (state, picker, error) => {
          this.#changed(state);
          // Calls must not fail before the whole list has been tried.
          if (this.#isShortened && state === TRANSIENT_FAILURE)
            helper.updateState(CONNECTING, { pick: () => queued }, null);
          else helper.updateState(state, picker, error);
          if (this.#needsAll && this.#hasSettled) this.#needsAll = false;
        },
        // `pick_first` asks for this when all its endpoints have failed.
        requestReresolution: () => {
          this.#needsAll = true;
          if (this.#isShortened) nextTick(() => this.#giveAll());
          helper.requestReresolution();
        },
      }),
    );
  }

  update(list: InstanceList): boolean {
    this.#latest = list;
    this.#isPostponed = this.#hasSettled;
    return this.#isPostponed || this.#give();
  }

  destroy(): void {
    this.#destroyChild();
    this.#latest = undefined;
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  #destroyChild(): void {
    this.child.destroy();
    this.#given = [];
  }

  get #isPickFirst(): boolean {
    return this.#latest?.config.getLoadBalancerName() === 'pick_first';
  }

  /** Whether `pick_first` will stay with a listed instance. If its own list lacks that one, it is dialling others. */
  get #hasSettled(): boolean {
    const picked = this.#isPickFirst ? this.#proposal() : undefined;
    return picked !== undefined && this.#given.some((one) => addressOf(one) === addressOf(picked));
  }

  #changed(state: connectivityState): void {
    this.#state = state;
    // `pick_first` connects when its next call arrives, so it must get the latest list before that.
    if (this.#isPostponed && state !== READY) nextTick(() => this.#isPostponed && this.#give());
    if (!this.#isShortened) return;
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      if (this.#state !== IDLE && !this.#hasSettled) this.#giveAll();
    }, shortList.timeoutMs).unref();
  }

  #giveAll(): void {
    this.#needsAll = true;
    // After a failure, `pick_first` would fail all calls until it has a connection. A new balancer lets them wait.
    if (this.#state === TRANSIENT_FAILURE) this.#destroyChild();
    this.#give();
  }

  #give(): boolean {
    if (this.#latest === undefined) return true;
    const { instances, config, options, note } = this.#latest;
    const subset = this.#subsetOf(instances);
    const given = this.#isPickFirst && !this.#needsAll ? this.#shorten(subset, config) : subset;
    const before = this.#given;
    this.#isPostponed = false;
    this.#isShortened = given.length < subset.length;
    if (given.length === before.length && given.every((one, at) => one === before[at])) return true;
    this.#given = given;
    const ordered = this.#needsAll ? this.#dialledLast(given) : given;
    this.#subchannels.clear();
    const endpoints = experimental.statusOrFromValue(ordered.map(endpointOf));
    return this.child.updateAddressList(endpoints, config, options, note);
  }

  /** `pick_first` begins each list anew, and would wait again for an instance that it is already dialling. */
  #dialledLast(instances: readonly ServiceInstance[]): readonly ServiceInstance[] {
    const rankOf = (instance: ServiceInstance): number =>
      Number(this.#subchannels.get(addressOf(instance))?.getConnectivityState() === CONNECTING);
    return instances.toSorted((a, b) => rankOf(a) - rankOf(b));
  }

  #subsetOf(instances: readonly ServiceInstance[]): readonly ServiceInstance[] {
    if (instances.length > innerEndpointsMax && !this.#hasWarned) {
      this.#hasWarned = true;
      const message = `A gRPC channel uses only ${innerEndpointsMax} of ${instances.length} instances. To use all, name no load balancer, or round_robin.`;
      process.emitWarning(message, { type: 'FolkmootWarning', code: 'FOLKMOOT_GRPC_SUBSET' });
    }
    return this.#sample(instances, innerEndpointsMax);
  }

  #shorten(
    instances: readonly ServiceInstance[],
    config: experimental.TypedLoadBalancingConfig,
  ): readonly ServiceInstance[] {
    const json = config.toJsonObject() as { pick_first: { shuffleAddressList?: boolean } };
    return json.pick_first.shuffleAddressList === true
      ? this.#sample(instances, shortList.endpoints)
      : instances.slice(0, shortList.endpoints);
  }

  /** A change of one instance replaces at most one instance of the sample. */
  #sample(instances: readonly ServiceInstance[], size: number): readonly ServiceInstance[] {
    if (instances.length <= size) return instances;
    const hashes = new Float64Array(instances.map(({ node, id }) => this.#hash([node, id])));
    const limit = hashes.toSorted()[size] as number;
    return instances.filter((_, at) => (hashes[at] as number) < limit);
  }
}
