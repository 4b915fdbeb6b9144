/** Calls reach a healthy server soon, although many of the servers have just lost power. */

import { once } from 'node:events';
import http from 'node:http';
import { text } from 'node:stream/consumers';
import { expect, it } from 'vitest';

import type { ClientOptions } from '../../../src/clients/client-options.ts';
import { RegistryAgent } from '../../../src/clients/http/index.ts';
import { createSocket } from '../../../src/clients/net/index.ts';
import { registryDispatcher } from '../../../src/clients/undici/index.ts';
import { createRegistry } from '../../../src/registry/index.ts';
import type { Registry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';

const origin = 'http://web.service.folkmoot';
const servers = [1, 2, 3, 4, 5, 6, 7, 8].map((at) => `web-${at}`);

type Options = Pick<ClientOptions, 'attemptsMax' | 'strategy'>;

const clients: Record<string, (registry: Registry, options?: Options) => () => Promise<unknown>> = {
  'node:http'(registry, options) {
    const agent = new RegistryAgent(registry, options);
    return async () => text((await once(http.get(origin, { agent }), 'response'))[0]);
  },
  undici(registry, options) {
    const dispatcher = registryDispatcher(registry, options);
    return async () => (await dispatcher.request({ origin, path: '/', method: 'GET' })).body.text();
  },
  'a socket': (registry, options) => async () => {
    const socket = createSocket(registry, 'web', options).connect();
    await once(socket, 'connect');
    socket.destroy();
  },
};

async function webCluster(seed: number) {
  const cluster = await startCluster({ nodes: ['caller', ...servers], seed }, async (node) => {
    const registry = await createRegistry(node);
    if (node.name === 'caller') return registry;
    http.createServer((_, response) => setTimeout(() => response.end('ok'), 20)).listen(80);
    await registry.register({ service: 'web', port: 80 });
    return registry;
  });
  await cluster.run(1_000);
  return cluster;
}

// Rarely, a read is sent on open connections to three lost machines in a row, and fails. The manual states that limit.
it.each(Object.keys(clients).flatMap((client) => [1, 2, 3, 4].map((seed) => ({ client, seed }))))(
  'with $client, every call succeeds within 5 s (seed $seed)',
  async ({ client, seed }) => {
    const cluster = await webCluster(seed);
    const outcomes: string[] = [];
    await cluster.call('caller', (registry) => {
      const call = clients[client]!(registry);
      const send = (sentAt = cluster.now) =>
        void call().then(
          () => outcomes.push(cluster.now - sentAt > 5_000 ? 'late' : 'ok'),
          (error) => outcomes.push(String(error)),
        );
      for (let count = 0; count < 30; count += 1) setTimeout(send, Math.random() * 6_000);
    });
    await cluster.run(3_000);
    for (const name of servers.slice(0, 4)) cluster.crash(name, { host: true });
    await cluster.run(8_000);
    expect(outcomes).toEqual(Array.from({ length: 30 }, () => 'ok'));
  },
);

it.each(
  Object.keys(clients).flatMap((client) => [
    { client, attemptsMax: undefined, isAnswered: true },
    { client, attemptsMax: 3, isAnswered: false },
  ]),
)(
  'with $client and attemptsMax $attemptsMax, a call that has sent nothing skips seven lost machines: $isAnswered',
  async ({ client, attemptsMax, isAnswered }) => {
    const cluster = await webCluster(1);
    const outcomes: string[] = [];
    await cluster.call('caller', (registry) => {
      const call = clients[client]!(registry, {
        strategy: 'least-rtt',
        ...(attemptsMax && { attemptsMax }),
      });
      const send = () =>
        void call().then(
          () => outcomes.push('ok'),
          () => undefined,
        );
      setTimeout(send, 100);
    });
    const [last] = await cluster.call('caller', (registry) =>
      registry
        .resolve('web', { strategy: 'least-rtt' })
        .map(({ node }) => node)
        .slice(-1),
    );
    for (const name of servers) if (name !== last) cluster.crash(name, { host: true });
    await cluster.run(6_000);
    expect(outcomes).toEqual(isAnswered ? ['ok'] : []);
  },
);
