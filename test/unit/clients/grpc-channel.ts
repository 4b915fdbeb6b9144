/** A gRPC channel of the service `log`, whose connections are counted, but not opened. */

import { connectivityState, experimental } from '@grpc/grpc-js';
import { onTestFinished } from 'vitest';

import type { ServiceReader } from '../../../src/clients/client-options.ts';
import { folkmootResolver } from '../../../src/clients/grpc/resolver.ts';
import type { ResolverOptions } from '../../../src/clients/grpc/resolver.ts';

const ignore = (): void => undefined;

/** Joins the resolver to its balancer as a channel does. Each subchannel is ready at once. */
export async function channelOf(registry: ServiceReader, options: ResolverOptions = {}) {
  const created: string[] = [];
  const released: string[] = [];
  let picker: experimental.Picker | undefined;
  const balancer = new experimental.ChildLoadBalancerHandler({
    createSubchannel: (target) => {
      const address = experimental.subchannelAddressToString(target);
      created.push(address);
      return readySubchannel(address, () => released.push(address));
    },
    updateState: (_state, latest) => (picker = latest),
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
  const resolver = new Resolver({ path: 'log' }, listener, {});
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
  return { balancer, resolver, created, released, picked };
}

function readySubchannel(address: string, unref: () => void): experimental.SubchannelInterface {
  const subchannel: object = {
    getAddress: () => address,
    getConnectivityState: () => connectivityState.READY,
    getRealSubchannel: () => subchannel,
    isHealthy: () => true,
    ref: ignore,
    unref,
    getChannelzRef: ignore,
    addConnectivityStateListener: ignore,
    removeConnectivityStateListener: ignore,
    addHealthStateWatcher: ignore,
    removeHealthStateWatcher: ignore,
  };
  return subchannel as experimental.SubchannelInterface;
}
