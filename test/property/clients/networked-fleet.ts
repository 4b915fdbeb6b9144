/** A caller and four servers on a drawn network, in the simulator. */

import { createServer, request as httpRequest } from 'node:http';
import { text } from 'node:stream/consumers';

import { request } from 'undici';

import { RegistryAgent } from '../../../src/clients/http/index.ts';
import { registryDispatcher } from '../../../src/clients/undici/index.ts';
import { createRegistry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';
import { lay } from '../../support/simulation/networks.ts';
import type { Network } from '../../support/simulation/networks.ts';
import { codeOf } from './callers.ts';
import type { Setting } from './callers.ts';

export interface Scenario {
  readonly seed: number;
  readonly network: Network;
  readonly library: Setting['library'];
}

export async function startFleet(
  { seed, network, library }: Scenario,
  settings: { silenceMs?: number; trustIcmp?: boolean } = {},
) {
  const seen = { requests: [] as string[], accusations: [] as string[], events: 0 };
  const nodes = ['caller', 'a', 'b', 'c', 'd'];
  // A push/pull would repair lost events, and so hide their loss.
  const options = { nodes, seed, node: { profile: { pushPullIntervalMs: 0 } } };
  const cluster = await startCluster(options, async (node) => {
    node.event$.subscribe(() => (seen.events += 1));
    node.members$.subscribe((members) => {
      for (const { name, status } of members) {
        if (status === 'suspect' || status === 'failed')
          seen.accusations.push(`${node.name}: ${name} ${status}`);
      }
    });
    const registry = await createRegistry(node);
    const server = createServer(({ url = '', headers }, response) => {
      seen.requests.push(url);
      const isOwner = registry.pick('cart', { key: String(headers['x-key']) })?.node === node.name;
      setTimeout(() => response.end(node.name), isOwner ? Number(headers['x-ms']) : 0);
    }).listen(80);
    if (node.name !== 'caller') await registry.serve('cart', server);
    const client = { rendezvousKey: { header: 'x-key' }, ...settings };
    return {
      registry,
      server,
      dispatcher: registryDispatcher(registry, client),
    };
  });
  lay(network, cluster.faults, nodes);
  await cluster.run(15_000);
  const { registry, dispatcher } = cluster.apps.get('caller')!;
  const agents = new Map<string, RegistryAgent>();
  let sent = 0;
  /** The key's owner answers after `ms`. Resolves to the server's name, or to the code of the error. */
  const send = (method: 'GET' | 'POST', key: string, ms: number): Promise<string> => {
    const url = `http://cart.service.folkmoot/${(sent += 1)}`;
    const headers = { 'x-key': key, 'x-ms': String(ms) };
    if (library === 'undici')
      return request(url, { dispatcher, method, headers })
        .then(({ body }) => body.text())
        .catch(codeOf);
    const agent =
      agents.get(key) ?? new RegistryAgent(registry, { rendezvousKey: key, ...settings });
    agents.set(key, agent);
    return new Promise<string>((resolve, reject) => {
      httpRequest(url, { agent, method, headers }, (response) => resolve(text(response)))
        .on('error', reject)
        .end();
    }).catch(codeOf);
  };
  const ownerOf = (key: string): string => registry.pick('cart', { key })!.node;
  return { cluster, seen, send, ownerOf };
}
