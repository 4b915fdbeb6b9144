/** What a newcomer's registry knows, and what clients do with wide records and before it is ready. */
// @module-tag long

import { createServer, get } from 'node:http';
import type { AddressInfo } from 'node:net';

import { RegistryAgent } from 'folkmoot/http';
import { createRegistry } from 'folkmoot/registry';
import { registryDispatcher } from 'folkmoot/undici';
import { fetch } from 'undici';
import { describe, expect, it } from 'vitest';

import { Resources } from '../../support/processes/resources.ts';
import { at, embed } from '../../support/nodes/embedded.ts';

async function member(
  resources: Resources,
  name: string,
  options: Parameters<typeof embed>[1] = {},
) {
  const node = await embed(name, options);
  resources.add({ [Symbol.asyncDispose]: () => node.shutdown() });
  return node;
}

async function serverSaying(resources: Resources, text: string): Promise<number> {
  const server = createServer((_, response) => response.setHeader('connection', 'close').end(text));
  await new Promise<void>((resolve) => resources.add(server).listen(0, '127.0.0.1', resolve));
  return (server.address() as AddressInfo).port;
}

describe.concurrent('a newcomer', () => {
  it('has the whole catalogue when its join resolves, or its registry is ready, also beside other newcomers', async () => {
    await using resources = new Resources();
    const tags = ['x'.repeat(1_000)];
    const owners = [await member(resources, 'a'), await member(resources, 'b')] as const;
    await owners[1].join([at(owners[0])]);
    const registries = await Promise.all(owners.map((node) => createRegistry(node)));
    for (const registry of registries) {
      const ids = Array.from({ length: 300 }, (_, index) => `${index}`);
      await Promise.all(ids.map((id) => registry.register('worker', { id, port: 1, tags })));
    }
    // A newcomer gets the catalogue from one member, which must have heard of all instances.
    await Promise.all(registries.map((registry) => registry.waitFor('worker', { min: 600 })));
    const seed = at(owners[0]);
    const counts = await Promise.all([
      member(resources, 'opens-first').then(async (node) => {
        const registry = await createRegistry(node);
        await node.join([seed]);
        return registry.resolve('worker').length;
      }),
      member(resources, 'joins-first').then(async (node) => {
        await node.join([seed]);
        const registry = await createRegistry(node);
        await registry.ready();
        return registry.resolve('worker').length;
      }),
      member(resources, 'seeded', { seeds: [seed] }).then(async (node) => {
        const registry = await createRegistry(node);
        await registry.ready();
        return registry.resolve('worker').length;
      }),
    ]);
    expect(counts).toEqual([600, 600, 600]);
  });

  it('has its first requests answered, by any spelling of a name, and never by an instance without a port', async () => {
    await using resources = new Resources();
    const owner = await member(resources, 'owner');
    const offered = await createRegistry(owner);
    await offered.register('Billing', {
      port: await serverSaying(resources, 'billing'),
      tags: ['Primary'],
    });
    await offered.register('billing', { id: 'worker', tags: ['Primary'] });
    await offered.register('shop.srv_auth', {
      port: await serverSaying(resources, 'auth'),
      tags: ['v1.2'],
    });

    const { promise: seeds, resolve: findSeed } = Promise.withResolvers<readonly string[]>();
    const registry = await createRegistry(
      await member(resources, 'caller', { seeds: [() => seeds] }),
    );
    const agent = new RegistryAgent(registry, { attemptsMax: 1 });
    const dispatcher = registryDispatcher(registry, { attemptsMax: 1, strategy: 'round-robin' });
    const byAgent = (url: string) =>
      new Promise<string>((resolve, reject) => {
        get(url, { agent }, (response) => response.setEncoding('utf8').once('data', resolve)).on(
          'error',
          reject,
        );
      });
    const byFetch = async (url: string) => (await fetch(url, { dispatcher })).text();
    const hosts = [
      'billing',
      'billing',
      'Primary.BILLING',
      'primary.billing',
      'shop.srv_auth',
      'v1.2.shop.srv_auth',
    ];
    const urls = hosts.map((host) => `http://${host}.service.folkmoot/`);
    const answers = Promise.all([...urls.map(byAgent), ...urls.map(byFetch)]);
    expect(registry.isReady).toBe(false);
    findSeed([at(owner)]);
    const expected = ['billing', 'billing', 'billing', 'billing', 'auth', 'auth'];
    expect(await answers).toEqual([...expected, ...expected]);
    agent.destroy();
    await dispatcher.close();
  });
});
