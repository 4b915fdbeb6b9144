/** All clients send a key to the same instance, whatever each of them has seen before. */

import { createServer } from 'node:http';
import { request } from 'undici';
import { describe, expect, it } from 'vitest';

import { registryDispatcher } from '../../../src/clients/undici/index.ts';
import type { RegistryDispatcherOptions } from '../../../src/clients/undici/index.ts';
import { createRegistry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';

const keys = Array.from({ length: 30 }, (_, index) => `key-${index}`);

async function start(options: RegistryDispatcherOptions = {}) {
  const cluster = await startCluster({ nodes: ['client', 'log-1', 'log-2'] }, async (node) => {
    const registry = await createRegistry(node);
    const server = createServer((_request, response) => response.end(node.name));
    if (node.name !== 'client') await registry.serve('log', server.listen(80));
    const rendezvousKey = { header: 'x-key' };
    return { registry, dispatcher: registryDispatcher(registry, { ...options, rendezvousKey }) };
  });
  const { registry, dispatcher } = cluster.apps.get('client')!;
  const ask = async (key: string): Promise<string> => {
    const headers = { 'x-key': key };
    return (await request('http://log.service.folkmoot/', { dispatcher, headers })).body.text();
  };
  return {
    cluster,
    listing: (count: number) => cluster.until(() => registry.resolve('log').length === count),
    picked: () => keys.map((key) => registry.pick('log', { key })?.node),
    answered: () => cluster.call('client', () => Promise.all(keys.map(ask))),
  };
}

describe('a client with a rendezvous key', () => {
  it('returns to an owner that has restarted, although the old process refused it', async () => {
    const { cluster, listing, picked, answered } = await start();
    await listing(2);
    const owners = picked();
    expect(owners).toContain('log-1');
    cluster.crash('log-1');
    expect(new Set(await answered())).toEqual(new Set(['log-2']));
    const refusedAt = cluster.now;
    await listing(1);
    cluster.restart('log-1');
    await listing(2);
    expect(cluster.now - refusedAt).toBeLessThan(10_000);
    expect(await answered()).toEqual(owners);
  });

  it('gives a new instance all its keys at once, despite a slow start', async () => {
    const { cluster, listing, picked, answered } = await start({ slowStart: true });
    await listing(2);
    await answered();
    await cluster.run(40_000);
    cluster.add('log-3');
    await listing(3);
    expect(picked()).toContain('log-3');
    expect(await answered()).toEqual(picked());
  });
});
