/** Calls reach a healthy server soon, although a zone with half of the servers has just lost power. */

import { once } from 'node:events';
import http from 'node:http';
import { text } from 'node:stream/consumers';
import { expect, it } from 'vitest';

import { RegistryAgent } from '../../../src/clients/http/index.ts';
import { createSocket } from '../../../src/clients/net/index.ts';
import { registryDispatcher } from '../../../src/clients/undici/index.ts';
import { createRegistry } from '../../../src/registry/index.ts';
import type { Registry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';

const origin = 'http://web.service.folkmoot';
const servers = [1, 2, 3, 4, 5, 6, 7, 8].map((at) => `web-${at}`);

const clients: Record<string, (registry: Registry) => () => Promise<unknown>> = {
  'node:http'(registry) {
    const agent = new RegistryAgent(registry);
    return async () => text((await once(http.get(origin, { agent }), 'response'))[0]);
  },
  undici(registry) {
    const dispatcher = registryDispatcher(registry);
    return async () => (await dispatcher.request({ origin, path: '/', method: 'GET' })).body.text();
  },
  'a socket': (registry) => async () => {
    const socket = createSocket(registry, 'web').connect();
    await once(socket, 'connect');
    socket.destroy();
  },
};

it.each(Object.keys(clients).flatMap((client) => [1, 2, 3, 4].map((seed) => ({ client, seed }))))(
  'with $client, every call succeeds within 5 s (seed $seed)',
  async ({ client, seed }) => {
    const cluster = await startCluster({ nodes: ['caller', ...servers], seed }, async (node) => {
      const registry = await createRegistry(node);
      if (node.name === 'caller') return registry;
      http.createServer((_, response) => setTimeout(() => response.end('ok'), 20)).listen(80);
      await registry.register({ service: 'web', port: 80 });
      return registry;
    });
    await cluster.run(1_000);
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
