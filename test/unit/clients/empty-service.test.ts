/** Each client keeps the process running and fails fast, while its service is empty, empties and refills. */
// @module-tag io

import { once } from 'node:events';
import { get } from 'node:http';
import type { IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as timer } from 'node:timers/promises';

import { Client, credentials, experimental, status } from '@grpc/grpc-js';
import type { ChannelOptions } from '@grpc/grpc-js';
import { Agent } from 'undici';
import type { Dispatcher } from 'undici';
import { afterEach, describe, expect, it, onTestFinished } from 'vitest';

import type { ClientOptions } from '../../../src/clients/client-options.ts';
import { folkmootResolver } from '../../../src/clients/grpc/index.ts';
import type { ResolverOptions } from '../../../src/clients/grpc/index.ts';
import { RegistryAgent } from '../../../src/clients/http/index.ts';
import { createSocket } from '../../../src/clients/net/index.ts';
import { registryDispatcher, registryInterceptor } from '../../../src/clients/undici/index.ts';
import type { Registry } from '../../../src/registry/api.ts';
import { FakeNode } from '../../support/fakes/fake-node.ts';
import { start as startHttp, url } from './dispatchers.ts';
import { closeAll, say, start as startGrpc } from './grpc-echo.ts';

afterEach(closeAll);

/** Resolves with an answer that has the name of its server. */
type Call = () => Promise<string>;

async function expectToFailFast(
  ports: { readonly first: number; readonly second: number },
  callerOf: (registry: Registry) => Call,
  failure: object,
): Promise<void> {
  const node = new FakeNode();
  await using registry = await node.open();
  const call = callerOf(registry);
  // The servers keep running, so a client that still uses an old connection would get an answer.
  for (const [name, port] of [...Object.entries(ports), ['first', ports.first] as const]) {
    for (let count = 0; count < 3; count += 1) {
      await timer(0);
      await expect(call()).rejects.toMatchObject(failure);
    }
    node.setMember(name, 'alive', '127.0.0.1');
    node.offer(name, 'log', { address: '127.0.0.1', port });
    await timer(0);
    expect(await call()).toContain(name);
    node.withdraw(name, 'log');
  }
}

function byDispatcher(dispatcher: Dispatcher): Call {
  onTestFinished(() => dispatcher.destroy());
  return async () =>
    (
      await dispatcher.request({ origin: new URL(url).origin, path: '/', method: 'GET' })
    ).body.text();
}

describe.each<[string, (registry: Registry, options: ClientOptions) => Call]>([
  ['a dispatcher', (registry, options) => byDispatcher(registryDispatcher(registry, options))],
  [
    'an interceptor',
    (registry, options) =>
      byDispatcher(new Agent().compose(registryInterceptor(registry, options))),
  ],
  [
    'an agent',
    (registry, options) => {
      const agent = new RegistryAgent(registry, options);
      onTestFinished(() => agent.destroy());
      return async () => text((await once(get(url, { agent }), 'response'))[0] as IncomingMessage);
    },
  ],
  [
    'a socket',
    (registry, options) => async () => {
      const socket = createSocket(registry, 'log', options).connect();
      await once(socket, 'connect');
      socket.write('GET / HTTP/1.0\r\n\r\n');
      return text(socket);
    },
  ],
])('%s', (client, callerOf) => {
  const rendezvousKey = /dispatcher|interceptor/.test(client) ? () => 'key' : 'key';

  it.each([
    { strategy: 'load-aware' },
    { strategy: 'round-robin' },
    { strategy: 'random' },
    { strategy: 'weighted' },
    { strategy: 'zone-first' },
    { strategy: 'least-rtt' },
    { strategy: 'rendezvous', rendezvousKey },
  ] as const)(
    'fails at once while a service has no instance, with the strategy $strategy',
    async (options) => {
      const [first, second] = [await startHttp('first'), await startHttp('second')];
      await expectToFailFast(
        { first: first.port, second: second.port },
        (registry) => callerOf(registry, options),
        { code: 'ERR_NO_INSTANCE' },
      );
    },
  );
});

describe('a gRPC client', () => {
  const naming = (balancer: object): ChannelOptions => ({
    'grpc.service_config': JSON.stringify({ loadBalancingConfig: [balancer] }),
  });

  /** Ignores a channel that asks in a loop, so that the test fails instead of freezing. */
  function clientOf(registry: Registry, options: ResolverOptions, channel: ChannelOptions): Client {
    const Resolver = folkmootResolver(registry, options);
    let asked = 0;
    const askedMax = 100;
    class Limited extends Resolver {
      override updateResolution(): void {
        if ((asked += 1) < askedMax) super.updateResolution();
      }
    }
    experimental.registerResolver('limited', Limited);
    const client = new Client('limited:///log', credentials.createInsecure(), channel);
    onTestFinished(() => {
      client.close();
      expect(asked).toBeLessThan(askedMax);
    });
    return client;
  }

  it.each<[ResolverOptions, ChannelOptions]>([
    [{ strategy: 'load-aware' }, {}],
    [{ strategy: 'round-robin' }, {}],
    [{ strategy: 'random' }, {}],
    [{ strategy: 'weighted' }, {}],
    [{ loadBalancer: 'round_robin' }, {}],
    [{ loadBalancer: 'pick_first' }, {}],
    [{}, naming({ round_robin: {} })],
    [{}, naming({ pick_first: { shuffleAddressList: true } })],
    [{}, naming({ weighted_round_robin: {} })],
    [{}, naming({ outlier_detection: { child_policy: [{ pick_first: {} }] } })],
  ])('fails at once while a service has no instance, with %j and %j', async (options, channel) => {
    const [first, second] = [await startGrpc('first'), await startGrpc('second')];
    await expectToFailFast(
      { first: first.instance.port, second: second.instance.port },
      (registry) => {
        const client = clientOf(registry, options, channel);
        return () => say(client, 'x', 30_000);
      },
      { code: status.UNAVAILABLE, details: expect.stringContaining('No instance of log') },
    );
  });
});
