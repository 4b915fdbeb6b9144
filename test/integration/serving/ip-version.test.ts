/** A server that cannot accept connections at the address of its node causes a warning. */

import { createServer } from 'node:http';

import Fastify from 'fastify';
import folkmoot from 'folkmoot/fastify';
import { createRegistry } from 'folkmoot/registry';
import type { Registry, ServeOptions } from 'folkmoot/registry';
import { startCluster } from 'folkmoot/testing';
import { describe, expect, it } from 'vitest';

import { hasIpv6 } from '../../support/machine/host.ts';
import { embed } from '../node/embedded.ts';
import { ask } from './member.ts';

function warningLog() {
  const warnings: string[] = [];
  const warn = (_: unknown, text: string) =>
    void (text.includes("listen on '::'") && warnings.push(text));
  return { warnings, logger: { debug: () => {}, info: () => {}, warn, error: warn } };
}

async function byServe(registry: Registry, host: string, options: ServeOptions) {
  const server = createServer((_, response) => response.end()).listen(0, host);
  await registry.serve('web', server, options);
  return server;
}

const byPlugin: typeof byServe = async (registry, host, options) => {
  const app = Fastify().register(folkmoot, { registry, service: 'web', ...options });
  await app.listen({ host, port: 0 });
  return app.server;
};

describe.skipIf(!hasIpv6).each([
  ['serve', byServe],
  ['Fastify', byPlugin],
])('with %s', (_, offer) => {
  it.concurrent.each([
    ['0.0.0.0', '[::1]', {}, 'ECONNREFUSED', 1],
    ['0.0.0.0', '[::1]', { address: '::ffff:127.0.0.1' }, 200, 0],
    ['0.0.0.0', '127.0.0.1', {}, 200, 0],
    ['', '[::1]', {}, 200, 0],
    ['', '127.0.0.1', {}, 200, 0],
  ])(
    "the host '%s' on a node at %s with %j gives %s and %i warnings",
    async (host, ip, options, outcome, count) => {
      const { warnings, logger } = warningLog();
      await using node = await embed('one', { bind: `${ip}:0`, runtime: 'inline', logger });
      const registry = await createRegistry(node);
      const server = await offer(registry, host, { ...options, drainGraceMs: 0 });
      const [instance] = await registry.waitFor('web');
      const { code } = await ask(server, '/health', { host: instance!.address }).catch(
        (error: NodeJS.ErrnoException) => error,
      );
      await node.stop();
      expect([code, warnings.length]).toEqual([outcome, count]);
    },
  );
});

it.each([
  ['0.0.0.0', 1],
  ['', 0],
  ['::', 0],
])("the host '%s' on a simulated IPv6 machine gives %i warnings", async (host, count) => {
  const { warnings, logger } = warningLog();
  const cluster = await startCluster({ nodes: ['one'], node: { logger } }, (node) =>
    createRegistry(node),
  );
  cluster.crash('one');
  cluster.restart('one', { ip: 'fd00::1' });
  await cluster.run(1_000);
  await cluster.call('one', async (registry) => {
    await byServe(registry, host, {});
    await registry.waitFor('web');
  });
  expect(warnings).toHaveLength(count);
});
