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
  /** The time that a sound server takes. */
  readonly answerMs?: number;
}

/** The servers are `good` and `bad`. A test sets the status with which `bad` answers, and after what time. */
export async function startPricing({ callers, idle = 0, answerMs = 0 }: PricingScenario) {
  const named = (prefix: string, length: number) =>
    Array.from({ length }, (_, at) => `${prefix}${at + 1}`);
  const nodes = ['viewer', 'good', 'bad', ...named('caller', callers), ...named('idle', idle)];
  const good = { status: 200, answerMs };
  const bad = { ...good };
  const cluster = await startCluster({ nodes }, async (node) => {
    const registry = (await createRegistry(node)) as ServiceRegistry;
    if (node.name === 'good' || node.name === 'bad') {
      const own = node.name === 'bad' ? bad : good;
      createServer((_, response) => {
        const answer = () => response.writeHead(own.status).end();
        if (own.answerMs === 0) answer();
        else setTimeout(answer, own.answerMs);
      }).listen(80);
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
