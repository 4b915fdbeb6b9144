/** A simulated cluster in which callers use two servers of `pricing`, whose health checks know nothing of their errors. */

import { createServer, get } from 'node:http';

import { RegistryAgent } from '../../../src/clients/http/index.ts';
import { createRegistry } from '../../../src/registry/index.ts';
import type { ServiceRegistry } from '../../../src/registry/service-registry.ts';
import { startCluster } from '../../../src/testing/index.ts';

interface PricingScenario {
  readonly callers: number;
  /** The members that neither serve nor call, beside `viewer`. */
  readonly idle?: number;
}

/** The servers are `good` and `bad`. A test sets the status with which `bad` answers. */
export async function startPricing({ callers, idle = 0 }: PricingScenario) {
  const named = (prefix: string, length: number) =>
    Array.from({ length }, (_, at) => `${prefix}${at + 1}`);
  const nodes = ['viewer', 'good', 'bad', ...named('caller', callers), ...named('idle', idle)];
  const bad = { status: 200 };
  const cluster = await startCluster({ nodes }, async (node) => {
    const registry = (await createRegistry(node)) as ServiceRegistry;
    if (node.name === 'good' || node.name === 'bad') {
      const status = () => (node.name === 'bad' ? bad.status : 200);
      createServer((_, response) => response.writeHead(status()).end()).listen(80);
      await registry.register('pricing', { port: 80 });
    }
    if (node.name.startsWith('caller')) {
      const agent = new RegistryAgent(registry, { keepAlive: true });
      const call = () =>
        get('http://pricing.service.folkmoot/', { agent }, (response) => response.resume());
      setInterval(() => call().on('error', () => undefined), 50);
    }
    return registry;
  });
  return { cluster, bad };
}
