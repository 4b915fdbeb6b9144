/** The resolver for grpc-js, with real servers and clients of a service made by hand. */
// @module-tag io

import { status } from '@grpc/grpc-js';
import type { Client } from '@grpc/grpc-js';
import { afterEach, describe, expect, it } from 'vitest';

import {
  deadlineInterceptor,
  folkmootResolver,
  registerResolver,
  withDeadline,
} from '../../../../src/clients/grpc/index.ts';
import type { ResolverOptions } from '../../../../src/clients/grpc/index.ts';
import { FakeRegistry, instanceAt } from '../../../support/fakes/fake-registry.ts';
import { waitFor } from '../../../support/results/wait-for.ts';
import { closeAll, clientOf, namesSaid, outcome, say, start } from '../grpc-echo.ts';

afterEach(closeAll);

describe('a client of folkmoot:///log', () => {
  it('finds a service with dots in its name, and passes over an instance without a port', async () => {
    const registry = new FakeRegistry();
    const named = { service: 'shop.srv.auth', tags: ['v1.2'] };
    const { instance } = await start('a', named);
    registry.set([instanceAt({ ...named, port: 0 }), instance]);
    for (const path of ['shop.srv.auth', 'v1.2.shop.srv.auth']) {
      const client = clientOf(registry, {}, path, { loadBalancer: 'pick_first' });
      expect(await say(client, 'x')).toBe('a: x');
    }
  });

  it('holds calls while the registry is not ready', async () => {
    const registry = new FakeRegistry();
    const { instance } = await start('a');
    const ready = async (): Promise<void> => {
      await waitFor(() => registry.watches > 0);
      registry.add(instance);
    };
    const parts = { ...registry.asRegistry(), isReady: false, ready };
    registry.asRegistry = () => parts;
    expect(await say(clientOf(registry), 'x')).toBe('a: x');
  });

  it('calls all instances in turn', async () => {
    const [one, two] = [await start('one'), await start('two')];
    const registry = new FakeRegistry();
    registry.set([one.instance, two.instance]);
    const client = clientOf(registry);
    expect(await say(client, 'hello')).toMatch(/^(?:one|two): hello$/);
    await waitFor(async () => (await namesSaid(client, 4)).size === 2, {
      describe: 'both are connected to, and called',
    });
    expect([...one.authorities, ...two.authorities]).toContain('log.service.folkmoot');
  });

  it('follows instances that come and go', async () => {
    const [one, two] = [await start('one'), await start('two')];
    const registry = new FakeRegistry();
    registry.set([one.instance]);
    const client = clientOf(registry);
    expect(await namesSaid(client, 3)).toEqual(new Set(['one']));
    registry.set([one.instance, two.instance]);
    await waitFor(async () => (await namesSaid(client, 4)).size === 2, {
      describe: 'the second one is called too',
    });
    registry.set([two.instance]);
    await waitFor(async () => !(await namesSaid(client, 4)).has('one'), {
      describe: 'the first one is called no more',
    });
    for (let at = 0; at < 20; at += 1) expect(await say(client, 'x')).toBe('two: x');
  });

  it('uses the other servers when one dies that the registry still lists', async () => {
    const [one, two] = [await start('one'), await start('two')];
    const registry = new FakeRegistry();
    registry.set([one.instance, two.instance]);
    const client = clientOf(registry);
    await waitFor(async () => (await namesSaid(client, 4)).size === 2, {
      describe: 'both are called',
    });
    one.kill();
    await waitFor(async () => (await namesSaid(client, 4)).size === 1, {
      describe: 'all calls are answered by the other one',
    });
  });

  it('fails at once with UNAVAILABLE while there is no instance, and recovers when one appears', async () => {
    const one = await start('one');
    const registry = new FakeRegistry();
    const client = clientOf(registry);
    expect(await outcome(client)).toMatchObject({
      code: status.UNAVAILABLE,
      details: expect.stringContaining('No instance of log') as string,
    });
    registry.set([one.instance]);
    await waitFor(() => say(client, 'x'), { describe: 'it is answered' });
    registry.set([]);
    await waitFor(async () => (await outcome(client))?.code === status.UNAVAILABLE, {
      describe: 'unavailable again, within the deadline',
    });
    registry.set([one.instance]);
    await waitFor(() => say(client, 'x'), { describe: 'it is answered again' });
  });

  it('selects a tag by the label before the service name', async () => {
    const [one, two] = [await start('one', { tags: ['v1'] }), await start('two', { tags: ['v2'] })];
    const registry = new FakeRegistry();
    registry.set([one.instance, two.instance]);
    expect(await namesSaid(clientOf(registry, {}, 'v2.log'), 4)).toEqual(new Set(['two']));
  });

  it('uses the balancer of the caller’s service configuration', async () => {
    const [one, two] = [await start('one'), await start('two')];
    const registry = new FakeRegistry();
    registry.set([one.instance, two.instance]);
    const config = JSON.stringify({ loadBalancingConfig: [{ pick_first: {} }], methodConfig: [] });
    const client = clientOf(registry, { 'grpc.service_config': config });
    const first = await say(client, 'x');
    for (let at = 0; at < 20; at += 1) expect(await say(client, 'x')).toBe(first);
  });

  it('with pick_first, turns to an instance that came later when its connection ends', async () => {
    const [one, two] = [await start('one'), await start('two')];
    const registry = new FakeRegistry();
    registry.set([one.instance]);
    const client = clientOf(registry, {}, 'log', { loadBalancer: 'pick_first' });
    expect(await say(client, 'x')).toBe('one: x');
    registry.set([two.instance, one.instance]);
    expect(await say(client, 'x')).toBe('one: x');
    one.kill();
    await waitFor(async () => (await say(client, 'x')) === 'two: x');
  });

  it('with pick_first, gives up its attempt at another instance when its own is listed again', async () => {
    const [one, two] = [await start('one'), await start('two')];
    const registry = new FakeRegistry();
    registry.set([one.instance]);
    const client = clientOf(registry, {}, 'log', { loadBalancer: 'pick_first' });
    expect(await say(client, 'x')).toBe('one: x');
    registry.set([two.instance]);
    await Promise.resolve();
    registry.set([one.instance]);
    // By the time of this answer, the first client would have connected too.
    const other = new FakeRegistry();
    other.set([two.instance]);
    expect(await say(clientOf(other), 'x')).toBe('two: x');
    expect(await namesSaid(client, 10)).toEqual(new Set(['one']));
  });

  it('spreads calls over all instances when a service configuration names no balancer', async () => {
    const [one, two] = [await start('one'), await start('two')];
    const registry = new FakeRegistry();
    registry.set([one.instance, two.instance]);
    const methodConfig = [{ name: [{ service: 'test.Echo' }], timeout: '4.5s' }];
    const config = JSON.stringify({ methodConfig });
    const client = clientOf(registry, { 'grpc.service_config': config });
    await waitFor(async () => (await namesSaid(client, 4)).size === 2, {
      describe: 'both are called',
    });
  });

  it('skips an instance that fails for a while, if that is asked for and the instance is at fault', async () => {
    const well = await start('well');
    const callsOf = async (code: status, options: ResolverOptions): Promise<number> => {
      const ill = await start('ill', {}, false, code);
      const registry = new FakeRegistry();
      registry.set([ill.instance, well.instance]);
      const client = clientOf(registry, {}, 'log', { strategy: 'random', ...options });
      await waitFor(async () => (await outcome(client)) !== undefined, {
        describe: 'the one that fails is called',
      });
      for (let calls = 0; calls < 20; calls += 1) await outcome(client);
      return ill.authorities.length;
    };
    expect(await callsOf(status.INTERNAL, {})).toBeGreaterThan(5);
    expect(await callsOf(status.INTERNAL, { outlierDetection: true })).toBe(5);
    expect(await callsOf(status.NOT_FOUND, { outlierDetection: true })).toBeGreaterThan(5);
  });

  it('hedges calls by its service configuration', async () => {
    const [silent, well] = [await start('silent', {}, true), await start('well')];
    const registry = new FakeRegistry();
    registry.set([silent.instance, well.instance]);
    const hedgingPolicy = { maxAttempts: 5, hedgingDelay: '0.1s' };
    const config = { methodConfig: [{ name: [{ service: 'test.Echo' }], hedgingPolicy }] };
    const client = clientOf(registry, { 'grpc.service_config': JSON.stringify(config) });
    while (silent.authorities.length < 2) expect(await say(client, 'x')).toBe('well: x');
  });

  it('passes on the deadline of its work, unless a call has an earlier one', async () => {
    const one = await start('one');
    const registry = new FakeRegistry();
    registry.set([one.instance]);
    const client = clientOf(registry, { interceptors: [deadlineInterceptor] });
    await withDeadline(120_000, () => say(client, 'x', 600_000));
    await withDeadline(120_000, () => say(client, 'x', 60_000));
    await say(client, 'x', Infinity);
    expect(one.timesLeft.map((ms) => Math.round(ms / 60_000))).toEqual([2, 1, Infinity]);
  });

  it('prefers a zone, if that is asked for', async () => {
    const [near, far] = [await start('near', { zone: 'a' }), await start('far', { zone: 'b' })];
    const registry = new FakeRegistry();
    registry.set([near.instance, far.instance]);
    const [plain, preferring] = [{}, { preferZone: 'a' }].map((options) =>
      clientOf(registry, {}, 'log', options),
    ) as [Client, Client];
    await waitFor(async () => (await namesSaid(plain, 4)).size === 2, { describe: 'both run' });
    await waitFor(async () => (await say(preferring, 'x')).startsWith('near'), {
      describe: 'the near one is connected to',
    });
    expect(await namesSaid(preferring, 10)).toEqual(new Set(['near']));
  });

  it('gives a new instance few calls at first, if that is asked for', async () => {
    const [old, other] = [await start('old'), await start('new')];
    const registry = new FakeRegistry();
    registry.set([old.instance]);
    const none = { slowStartWindowMs: 3_600_000, minWeightPercent: 0, aggression: 0.1 };
    const [plain, slow] = [undefined, none].map((slowStart) =>
      clientOf(registry, {}, 'log', slowStart && { slowStart }),
    ) as [Client, Client];
    expect([await say(plain, 'x'), await say(slow, 'x')]).toEqual(['old: x', 'old: x']);
    registry.add(other.instance);
    await waitFor(async () => (await namesSaid(plain, 4)).size === 2, {
      describe: 'the new one is called by the client that does not wait',
    });
    expect(await namesSaid(slow, 20)).toEqual(new Set(['old']));
  });

  describe('whose instance does not answer, and has no deadline', () => {
    const ask = (client: Client): Promise<string> => say(client, 'x', Infinity);

    it('fails when the node of the instance has failed, and names it', async () => {
      const [silent, other] = [await start('one', {}, true), await start('two')];
      const registry = new FakeRegistry();
      registry.set([silent.instance]);
      const client = clientOf(registry);
      const answer = ask(client);
      await waitFor(() => silent.authorities.length === 1, { describe: 'it was asked' });
      registry.set([{ ...silent.instance, nodeStatus: 'failed' }, other.instance]);
      await expect(answer).rejects.toMatchObject({
        code: status.UNAVAILABLE,
        details: expect.stringContaining('its node one has failed') as string,
      });
      expect(await ask(client)).toBe('two: x');
    });

    it('is answered by another one if the service configuration retries it', async () => {
      const [silent, other] = [await start('one', {}, true), await start('two')];
      const registry = new FakeRegistry();
      registry.set([silent.instance]);
      const retryPolicy = {
        maxAttempts: 3,
        initialBackoff: '0.01s',
        maxBackoff: '0.01s',
        backoffMultiplier: 1,
        retryableStatusCodes: ['UNAVAILABLE'],
      };
      const methodConfig = [{ name: [{ service: 'test.Echo' }], retryPolicy }];
      const client = clientOf(registry, {
        'grpc.service_config': JSON.stringify({ methodConfig }),
      });
      const answer = ask(client);
      await waitFor(() => silent.authorities.length === 1, { describe: 'it was asked' });
      registry.set([{ ...silent.instance, nodeStatus: 'failed' }, other.instance]);
      expect(await answer).toBe('two: x');
    });
  });

  it('stops polling the registry when its calls have ended', async () => {
    const one = await start('one');
    const registry = new FakeRegistry();
    registry.set([one.instance]);
    const client = clientOf(registry);
    for (let count = 0; count < 3; count += 1) await say(client, 'x');
    let seen = 0;
    const isQuiet = (): boolean => {
      const before = seen;
      seen = registry.watched;
      return seen === before;
    };
    // It looked each 10 ms.
    await waitFor(isQuiet, { describe: 'it does not look any more', everyMs: 100 });
  });

  it('stops watching the registry when it is closed', async () => {
    const one = await start('one');
    const registry = new FakeRegistry();
    registry.set([one.instance]);
    const client = clientOf(registry);
    await say(client, 'x');
    expect(registry.watches).toBe(1);
    client.close();
    expect(registry.watches).toBe(0);
  });
});

describe('the resolver', () => {
  it('reports nothing before it is asked, nothing twice, and nothing once destroyed', async () => {
    const registry = new FakeRegistry();
    registry.set([instanceAt({ port: 1 })]);
    const told: string[] = [];
    const Resolver = folkmootResolver(registry.asRegistry());
    const resolver = new Resolver(
      { scheme: 'folkmoot', path: 'log' },
      (endpoints) => {
        told.push(JSON.stringify(endpoints.ok ? endpoints.value : endpoints.error.code));
        return true;
      },
      {},
    );
    const turn = (): Promise<void> => Promise.resolve();
    await turn();
    expect(told).toEqual([]);
    resolver.updateResolution();
    expect(told).toEqual([]);
    await turn();
    expect(told).toEqual(['[{"addresses":[{"host":"127.0.0.1","port":1}]}]']);
    // The weight changed: nothing to a channel.
    registry.set([instanceAt({ port: 1, weight: 2 })]);
    resolver.updateResolution();
    await turn();
    expect(told).toHaveLength(1);
    registry.set([]);
    await turn();
    expect(told.slice(1)).toEqual(['[]', String(status.UNAVAILABLE)]);
    // `pick_first` asks again after each empty list, so an answer would start an endless loop.
    resolver.updateResolution();
    await turn();
    expect(told).toHaveLength(3);
    registry.set([instanceAt({ port: 2 })]);
    resolver.destroy();
    await turn();
    expect(told).toHaveLength(3);
    expect(registry.watches).toBe(0);
    resolver.updateResolution();
    await turn();
    expect(told).toHaveLength(4);
    resolver.destroy();
  });

  it.each([
    [{}, [1, 2]],
    [{ zone: 'eu' }, [1]],
    [{ healthy: false }, [1, 2, 3]],
    [{ healthy: false, zone: 'eu' }, [1, 3]],
  ])('reports only the instances that match %o', async (options, ports) => {
    const registry = new FakeRegistry();
    registry.set([
      instanceAt({ port: 1, zone: 'eu' }),
      instanceAt({ port: 2, zone: 'us' }),
      instanceAt({ port: 3, zone: 'eu', status: 'critical' }),
    ]);
    let told: readonly unknown[] = [];
    const Resolver = folkmootResolver(registry.asRegistry(), options);
    const listener = (endpoints: Parameters<ConstructorParameters<typeof Resolver>[1]>[0]) => {
      told = endpoints.ok ? endpoints.value : [];
      return true;
    };
    const resolver = new Resolver({ scheme: 'folkmoot', path: 'log' }, listener, {});
    resolver.updateResolution();
    await Promise.resolve();
    resolver.destroy();
    expect(told).toEqual(ports.map((port) => ({ addresses: [{ host: '127.0.0.1', port }] })));
  });

  it('refuses an invalid scheme', () => {
    const registry = new FakeRegistry().asRegistry();
    expect(() => {
      registerResolver(registry, { scheme: 'not valid' });
    }).toThrow(/scheme/);
  });
});
