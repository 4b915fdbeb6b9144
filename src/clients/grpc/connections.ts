/**
 * Keeps a connection to each address of a service, and behaves like `round_robin` of grpc-js. That balancer rebuilds
 * all its children at each update, in quadratic time. This one touches only the addresses that have changed.
 */

import { connectivityState, experimental } from '@grpc/grpc-js';
import type { ChannelOptions } from '@grpc/grpc-js';

import { shuffle } from '../../utils/random.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { inNextTurn } from '../../system/tasks/next-turn.ts';

const { CONNECTING, IDLE, READY, TRANSIENT_FAILURE } = connectivityState;

/** Opening a connection takes grpc-js up to a millisecond, and thousands of instances can appear at once. */
export const connectsPerTurnMax = 8;

export const queued: experimental.PickResult = {
  pickResultType: experimental.PickResultType.QUEUE,
  subchannel: null,
  status: null,
  onCallStarted: null,
  onCallEnded: null,
};

export class Connections {
  readonly #helper: experimental.ChannelControlHelper;
  readonly #leaves = new Map<string, experimental.LeafLoadBalancer>();
  readonly #ready = new Map<string, experimental.Picker>();
  readonly #failed = new Set<string>();
  #rotation = this.#ready.values();
  #lastError = '';
  #isUpdating = false;
  /** Each of these opens a connection that the latest update has asked for. */
  #connects: (() => void)[] = [];
  #isTurnDue = false;

  constructor(helper: experimental.ChannelControlHelper) {
    this.#helper = helper;
  }

  /** The picker of each address that can take a call at once. */
  get ready(): ReadonlyMap<string, experimental.Picker> {
    return this.#ready;
  }

  update(
    byAddress: ReadonlyMap<string, ServiceInstance>,
    options: ChannelOptions,
    note: string,
  ): void {
    this.#isUpdating = true;
    for (const address of this.#leaves.keys()) if (!byAddress.has(address)) this.#remove(address);
    const added = [...byAddress.keys()].filter((address) => !this.#leaves.has(address));
    // The first connection gets the first calls, so it should differ between clients.
    this.#connects = shuffle(added, Math.random).map(
      (address) => () =>
        this.#add(address, byAddress.get(address) as ServiceInstance, options, note),
    );
    this.#connectSome();
  }

  /** Makes calls wait for the next update. */
  wait(): void {
    this.#helper.updateState(CONNECTING, { pick: () => queued }, null);
  }

  /** Makes calls fail with `UNAVAILABLE`, unless they wait for the channel to be ready. */
  fail(details: string): void {
    const picker = new experimental.UnavailablePicker({ details });
    this.#helper.updateState(TRANSIENT_FAILURE, picker, details);
  }

  destroy(): void {
    this.#connects = [];
    for (const address of this.#leaves.keys()) this.#remove(address);
  }

  #connectSome(): void {
    this.#isUpdating = true;
    for (const connect of this.#connects.splice(0, connectsPerTurnMax)) connect();
    this.#isUpdating = false;
    this.#publish();
    if (this.#connects.length === 0 || this.#isTurnDue) return;
    this.#isTurnDue = true;
    inNextTurn(() => {
      this.#isTurnDue = false;
      if (this.#connects.length > 0) this.#connectSome();
    });
  }

  #add(address: string, instance: ServiceInstance, options: ChannelOptions, note: string): void {
    const helper = experimental.createChildChannelControlHelper(this.#helper, {
      updateState: (state, picker, error) => {
        // A destroyed leaf can still report a state. By then, its address may belong to a new leaf.
        if (this.#leaves.get(address) !== leaf) return;
        if (state === READY) this.#ready.set(address, picker);
        else this.#ready.delete(address);
        if (state === TRANSIENT_FAILURE) this.#failed.add(address);
        else this.#failed.delete(address);
        this.#lastError = error ?? this.#lastError;
        if (state === IDLE) leaf.exitIdle();
        else if (!this.#isUpdating) this.#publish();
      },
    });
    const leaf = new experimental.LeafLoadBalancer(endpointOf(instance), helper, options, note);
    this.#leaves.set(address, leaf);
    leaf.startConnecting();
  }

  #remove(address: string): void {
    this.#leaves.get(address)?.destroy();
    this.#leaves.delete(address);
    this.#ready.delete(address);
    this.#failed.delete(address);
  }

  #publish(): void {
    if (this.#failed.size === this.#leaves.size + this.#connects.length) {
      this.fail(`round_robin: No connection established. Last error: ${this.#lastError}`);
      return;
    }
    const state = this.#ready.size > 0 ? READY : CONNECTING;
    this.#helper.updateState(state, { pick: (args) => this.#next()?.pick(args) ?? queued }, null);
  }

  #next(): experimental.Picker | undefined {
    const { value } = this.#rotation.next();
    if (value !== undefined) return value;
    this.#rotation = this.#ready.values();
    return this.#rotation.next().value;
  }
}

export function endpointOf({ address, port }: ServiceInstance): experimental.Endpoint {
  return { addresses: [{ host: address, port }] };
}
