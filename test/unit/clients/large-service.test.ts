/** Clients of a service with more than a thousand instances. The connections are counted, but not opened. */
// @module-tag long

import { connectivityState, experimental } from '@grpc/grpc-js';
import type { Pool } from 'undici';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';

import { innerEndpointsMax } from '../../../src/clients/grpc/balancer.ts';
import { folkmootResolver } from '../../../src/clients/grpc/resolver.ts';
import type { ResolverOptions } from '../../../src/clients/grpc/resolver.ts';
import { InstancePools, poolsMax } from '../../../src/clients/undici/instance-pools.ts';
import type { ServiceInstance } from '../../../src/registry/api.ts';
import { FakeRegistry, instanceAt } from '../../support/fake-registry.ts';

afterEach(() => vi.restoreAllMocks());

const size = 1_100;
const ignore = (): void => undefined;

function largeRegistry(): FakeRegistry {
  const registry = new FakeRegistry();
  registry.set(Array.from({ length: size }, (_, at) => instanceAt({ port: at + 1 })));
  return registry;
}

describe('the pools of undici', () => {
  function poolsOf(registry: FakeRegistry) {
    const create = vi.fn<() => Pool>(() => ({ close: async () => {} }) as unknown as Pool);
    const pools = new InstancePools(registry.asRegistry(), create);
    const use = (instance: ServiceInstance, servername: string): Pool =>
      pools.for(instance, {
        origin: `http://127.0.0.1:${instance.port}`,
        servername,
        path: '/',
        method: 'GET',
      });
    return { pools, create, use };
  }

  it('are reused, also under two host names', () => {
    const registry = largeRegistry();
    const { create, use } = poolsOf(registry);
    for (const name of ['a', 'b', 'a', 'b']) for (const one of registry.instances) use(one, name);
    expect(create).toHaveBeenCalledTimes(2 * size);
  });

  it('stay limited if each request brings a new name, also after the service has shrunk', () => {
    const registry = largeRegistry();
    const { pools, use } = poolsOf(registry);
    for (const one of registry.instances) use(one, 'a');
    registry.set(registry.instances.slice(0, 1));
    for (let at = 0; at < size; at += 1) use(registry.instances[0] as ServiceInstance, `n${at}`);
    expect(pools.size).toBe(poolsMax);
  });
});

/** Joins the resolver to its balancer as a channel does. Each subchannel is ready at once. */
async function channelOf(registry: FakeRegistry, options: ResolverOptions = {}) {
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
  const Resolver = folkmootResolver(registry.asRegistry(), options);
  const resolver = new Resolver({ path: 'log' }, listener, {});
  onTestFinished(() => resolver.destroy());
  resolver.updateResolution();
  await Promise.resolve();
  const pick = () => picker?.pick({} as never).subchannel?.getAddress();
  return {
    balancer,
    created,
    released,
    picked: () => new Set(Array.from({ length: 2 * size }, pick)),
  };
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

describe.each([{}, { loadBalancer: 'round_robin' }] as const)(
  'a gRPC channel with %j',
  (options) => {
    it('calls every instance, and releases all connections at its end', async () => {
      const { balancer, picked, released } = await channelOf(largeRegistry(), options);
      expect(picked().size).toBe(size);
      balancer.destroy();
      expect(released).toHaveLength(size);
    });

    it('touches only the connections that a change concerns', async () => {
      const registry = largeRegistry();
      const { created, released, picked } = await channelOf(registry, options);
      registry.remove(7);
      registry.add(instanceAt({ port: 9_000 }));
      await Promise.resolve();
      expect([created.slice(size), released]).toEqual([['127.0.0.1:9000'], ['127.0.0.1:7']]);
      expect(picked()).toEqual(new Set(registry.instances.map(({ port }) => `127.0.0.1:${port}`)));
    });
  },
);

it('gRPC channels with pick_first get stable subsets that differ, and each warns once', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(ignore);
  const registry = largeRegistry();
  const a = await channelOf(registry, { loadBalancer: 'pick_first' });
  const b = await channelOf(registry, { loadBalancer: 'pick_first' });
  expect(a.created).toHaveLength(innerEndpointsMax);
  expect(new Set([...a.created, ...b.created]).size).toBeGreaterThan(size - 40);
  const used = new Set(a.created);
  const remove = async (isUsed: boolean): Promise<void> => {
    registry.remove(registry.instances.find(({ node }) => used.has(node) === isUsed)?.port ?? 0);
  };
  await remove(false);
  expect(a.created).toHaveLength(innerEndpointsMax);
  await remove(true);
  expect(new Set(a.created).size).toBe(innerEndpointsMax + 1);
  expect(warn).toHaveBeenCalledTimes(2);
});
