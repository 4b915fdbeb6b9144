/** A gRPC channel of the service `log`, whose connections are counted, but not opened. */

import { connectivityState, experimental } from '@grpc/grpc-js';
import { onTestFinished } from 'vitest';

import type { ServiceReader } from '../../../src/clients/client-options.ts';
import { folkmootResolver } from '../../../src/clients/grpc/resolver.ts';
import type { ResolverOptions } from '../../../src/clients/grpc/resolver.ts';

const { CONNECTING, IDLE, READY, TRANSIENT_FAILURE } = connectivityState;

type AnswerOf = (port: number) => 'accepts' | 'refuses' | 'hangs';

const ignore = (): void => undefined;

/** Joins the resolver to its balancer as a channel does. Without `answerOf`, each subchannel is ready at once. */
export async function channelOf(
  registry: ServiceReader,
  options: ResolverOptions = {},
  { answerOf, channelOptions = {} }: { answerOf?: AnswerOf; channelOptions?: object } = {},
) {
  const created: string[] = [];
  const released: string[] = [];
  const states: connectivityState[] = [];
  const pool = new Map<string, FakeSubchannel>();
  let picker: experimental.Picker | undefined;
  const balancer = new experimental.ChildLoadBalancerHandler({
    createSubchannel: (target) => {
      const address = experimental.subchannelAddressToString(target);
      created.push(address);
      const subchannel =
        pool.get(address) ?? new FakeSubchannel(address, answerOf, () => released.push(address));
      pool.set(address, subchannel);
      return subchannel as never;
    },
    updateState: (state, latest) => {
      states.push(state);
      picker = latest;
    },
    requestReresolution: ignore,
    addChannelzChild: ignore,
    removeChannelzChild: ignore,
  });
  const listener: experimental.ResolverListener = (endpoints, attributes, config, note) => {
    const chosen =
      config?.ok && experimental.selectLbConfigFromList(config.value.loadBalancingConfig);
    return !!chosen && balancer.updateAddressList(endpoints, chosen, attributes, note);
  };
  const Resolver = folkmootResolver(registry, options);
  const resolver = new Resolver({ path: 'log' }, listener, channelOptions);
  onTestFinished(() => resolver.destroy());
  resolver.updateResolution();
  await Promise.resolve();
  /** Like a channel, tries a queued call again only if there is a new picker. */
  const pick = async (): Promise<string | undefined> => {
    const first = picker;
    const { subchannel } = first?.pick({} as never) ?? {};
    if (subchannel) return subchannel.getAddress();
    await Promise.resolve();
    return picker === first ? undefined : picker?.pick({} as never).subchannel?.getAddress();
  };
  const picked = async (calls: number) =>
    new Set(await Promise.all(Array.from({ length: calls }, pick)));
  const disconnect = (address: string): void => pool.get(address)?.enter(IDLE);
  return { balancer, resolver, created, released, states, picked, disconnect };
}

class FakeSubchannel {
  readonly #address: string;
  readonly #answerOf: AnswerOf | undefined;
  readonly #listeners = new Set<(...args: unknown[]) => void>();
  #state: connectivityState;
  readonly unref: () => void;
  readonly ref = ignore;
  readonly getChannelzRef = ignore;
  readonly addHealthStateWatcher = ignore;
  readonly removeHealthStateWatcher = ignore;
  readonly isHealthy = () => true;
  readonly getAddress = () => this.#address;
  readonly getConnectivityState = () => this.#state;
  readonly getRealSubchannel = () => this;
  readonly realSubchannelEquals = (other: object) => other === this;
  readonly addConnectivityStateListener = this.#listeners.add.bind(this.#listeners);
  readonly removeConnectivityStateListener = this.#listeners.delete.bind(this.#listeners);

  constructor(address: string, answerOf: AnswerOf | undefined, unref: () => void) {
    this.#address = address;
    this.#answerOf = answerOf;
    this.#state = answerOf ? IDLE : READY;
    this.unref = unref;
  }

  startConnecting(): void {
    if (this.#state !== IDLE) return;
    this.enter(CONNECTING);
    const answer = this.#answerOf?.(Number(this.#address.split(':')[1]));
    if (answer === 'hangs') return;
    setTimeout(() => this.enter(answer === 'refuses' ? TRANSIENT_FAILURE : READY), 1);
  }

  enter(state: connectivityState): void {
    const before = this.#state;
    this.#state = state;
    for (const tell of Array.from(this.#listeners)) tell(this, before, state);
  }
}
