/** The HTTP clients tell the balancer enough to judge streams and long polls. */

import { once } from 'node:events';
import { createServer, get } from 'node:http';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';
import { request } from 'undici';
import { describe, expect, it } from 'vitest';

import type { ClientOptions } from '../../../src/clients/client-options.ts';
import { RegistryAgent } from '../../../src/clients/http/index.ts';
import { registryDispatcher } from '../../../src/clients/undici/index.ts';
import { createRegistry } from '../../../src/registry/index.ts';
import type { Registry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';

type Client = (registry: Registry, options: ClientOptions) => () => Promise<string>;

const url = 'http://web.service.folkmoot/';
const calls = 200;

describe.each<[string, Client]>([
  [
    'undici',
    (registry, options) => {
      const dispatcher = registryDispatcher(registry, options);
      return async () => (await request(url, { dispatcher })).body.text();
    },
  ],
  [
    'node:http',
    (registry, options) => {
      const agent = new RegistryAgent(registry, options);
      return async () => text((await once(get(url, { agent }), 'response'))[0] as IncomingMessage);
    },
  ],
])('%s', { tags: 'long' }, (_, clientOf) => {
  /** The percentage of the calls that reach the server `odd`, which is distant and in another zone. */
  async function oddShare(
    options: ClientOptions,
    answer: (response: ServerResponse, name: string) => void,
  ): Promise<number> {
    const near = ['client', 'web-1', 'web-2'];
    const cluster = await startCluster({ nodes: [...near, 'odd'], seed: 1 }, async (node) => {
      const registry = await createRegistry(node, { zone: node.name === 'odd' ? 'b' : 'a' });
      const server = createServer((_request, response) => answer(response, node.name));
      if (node.name !== 'client') await registry.serve('web', server.listen(80));
      return registry;
    });
    cluster.faults.link(near, ['odd'], { delay: { kind: 'uniform', minMs: 50, maxMs: 51 } });
    await cluster.run(60_000);
    // The first look-up by distance fetches the coordinates.
    await cluster.call('client', (registry) => registry.resolve('web', { strategy: 'least-rtt' }));
    const names = await cluster.call('client', (registry) => {
      const call = clientOf(registry, options);
      const callAfter = (ms: number) =>
        new Promise((resolve) => setTimeout(resolve, ms)).then(call);
      return Promise.all(Array.from({ length: calls }, (__, at) => callAfter(100 * (at + 1))));
    });
    return (100 * names.filter((name) => name === 'odd').length) / calls;
  }

  it('avoids a server whose streams begin late', async () => {
    const share = await oddShare({}, (response, name) => {
      setTimeout(() => response.write(name), name === 'odd' ? 1_500 : 20);
      setTimeout(() => response.end(), 10_000);
    });
    expect(share).toBeLessThan(10);
  });

  it.each(['least-rtt', 'zone-first'] as const)(
    'with %s keeps calls near, although long polls outlast the idle timeout',
    async (strategy) => {
      let count = 0;
      const share = await oddShare({ strategy }, (response, name) => {
        setTimeout(() => response.end(name), count++ % 10 < 7 ? 20 : 6_000);
      });
      expect(share).toBe(0);
    },
  );
});
