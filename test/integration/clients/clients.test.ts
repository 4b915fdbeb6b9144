/** The clients of the built package with real nodes: servers that register themselves, and are found. */
// @module-tag long

import { get as getByHttp } from 'node:http';
import { text } from 'node:stream/consumers';

import { Client, Server, ServerCredentials, credentials } from '@grpc/grpc-js';
import Fastify from 'fastify';
import type { FastifyInstance } from 'fastify';
import type { FolkmootNode } from 'folkmoot';
import folkmoot from 'folkmoot/fastify';
import { registerResolver } from 'folkmoot/grpc';
import { RegistryAgent } from 'folkmoot/http';
import { createRegistry } from 'folkmoot/registry';
import type { Registry } from 'folkmoot/registry';
import { registryDispatcher } from 'folkmoot/undici';
import { fetch } from 'undici';
import { describe, expect, it } from 'vitest';

import { Resources } from '../../support/processes/resources.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { at, embed } from '../../support/nodes/embedded.ts';

const url = 'http://log.service.folkmoot/';

interface Offerer {
  readonly node: FolkmootNode;
  readonly registry: Registry;
}

async function offerer(resources: Resources, name: string, join?: FolkmootNode): Promise<Offerer> {
  const node = resources.add(await embed(name));
  const registry = await createRegistry(node);
  if (join !== undefined) await node.join([at(join)]);
  return { node, registry };
}

/** A log server: it says its name, and counts what was written. */
async function logServer(
  resources: Resources,
  { node, registry }: Offerer,
): Promise<FastifyInstance> {
  const server = Fastify();
  const check = { intervalMs: 2_000, timeoutMs: 2_000, rise: 1, fall: 3 };
  server.register(folkmoot, { registry, service: 'log', check, drainGraceMs: 100 });
  server.get('/', async () => node.name);
  resources.add(server);
  await server.listen({ host: '127.0.0.1', port: 0 });
  await server.folkmoot.get('log')?.registered;
  return server;
}

describe('services of real nodes', () => {
  it('are found by fetch, and no request fails when one instance dies and another stops', async () => {
    await using resources = new Resources();
    const seer = await offerer(resources, 'seer');
    const [a, b] = [
      await offerer(resources, 'a', seer.node),
      await offerer(resources, 'b', seer.node),
    ];
    const servers = [await logServer(resources, a), await logServer(resources, b)];
    const dispatcher = registryDispatcher(seer.registry, { strategy: 'round-robin' });
    resources.add({ [Symbol.asyncDispose]: () => dispatcher.destroy() });
    const ask = async (): Promise<string> => (await fetch(url, { dispatcher })).text();
    const namesSaid = async (): Promise<string> => {
      const names: string[] = [];
      for (let asked = 0; asked < 4; asked += 1) names.push(await ask());
      return [...new Set(names)].toSorted().join();
    };

    await seer.registry.waitFor('log', { min: 2 });
    expect(await namesSaid()).toBe('a,b');
    const keyed = registryDispatcher(seer.registry, { rendezvousKey: { header: 'x-tenant' } });
    resources.add({ [Symbol.asyncDispose]: () => keyed.destroy() });
    const placed = async (headers: Record<string, string>): Promise<string> =>
      (await fetch(url, { dispatcher: keyed, headers })).text();
    const first = await placed({ 'x-tenant': 'one' });
    for (let asked = 0; asked < 5; asked += 1) {
      expect(await placed({ 'x-tenant': 'one' })).toBe(first);
      expect(await placed({})).toMatch(/^[ab]$/);
    }

    // The server of `a` is gone at once, and its node with it: the registry lists it for a while yet.
    servers[0]?.server.closeAllConnections();
    await new Promise((resolve) => {
      servers[0]?.server.close(resolve);
    });
    expect(await namesSaid()).toBe('b');
    await a.node.shutdown();
    expect(await namesSaid()).toBe('b');
    await waitFor(() => seer.registry.resolve('log').length === 1, {
      describe: 'the dead one is not resolved any more',
    });

    const c = await offerer(resources, 'c', seer.node);
    await logServer(resources, c);
    await waitFor(async () => (await namesSaid()) === 'b,c', { describe: 'the new one is asked' });

    // `b` ends as it should, under load.
    const end = { isOver: false };
    const closed = servers[1]?.close().then(() => {
      end.isOver = true;
    });
    while (!end.isOver) expect(await ask()).toMatch(/^[bc]$/);
    await closed;
    expect(await namesSaid()).toBe('c');
    await waitFor(
      () =>
        seer.registry.resolve('log', { healthy: false }).every(({ node }) => node !== b.node.name),
      { describe: 'it is deregistered, not only drained' },
    );
  });

  it('are found by node:http, and turn critical when their health function says so', async () => {
    await using resources = new Resources();
    const seer = await offerer(resources, 'seer');
    const a = await offerer(resources, 'a', seer.node);
    let isWell = true;
    const server = resources.add(Fastify());
    const check = { intervalMs: 500, timeoutMs: 500, rise: 1, fall: 2 };
    const health = (): boolean => isWell;
    server.register(folkmoot, { registry: a.registry, service: 'log', check, health });
    server.get('/', async () => 'a');
    await server.listen({ host: '127.0.0.1', port: 0 });
    await seer.registry.waitFor('log');

    // It waits for a service that is registered a moment later.
    const waiting = registryDispatcher(seer.registry, { waitMs: 30_000, zone: 'here' });
    resources.add({ [Symbol.asyncDispose]: () => waiting.destroy() });
    const late = fetch('http://late.service.folkmoot/', { dispatcher: waiting });
    const { port, address } = seer.registry.pick('log') ?? { port: 0, address: '' };
    await a.registry.register({ service: 'late', port, address, zone: 'here' });
    expect(await (await late).text()).toBe('a');

    const agent = new RegistryAgent(seer.registry);
    const answer = await new Promise<string>((resolve, reject) => {
      getByHttp(url, { agent }, (response) => {
        text(response).then(resolve, reject);
      }).on('error', reject);
    });
    expect(answer).toBe('a');
    isWell = false;
    await waitFor(() => seer.registry.resolve('log').length === 0, { describe: 'it is critical' });
    isWell = true;
    await seer.registry.waitFor('log');
    agent.destroy();
  });

  it('are found by gRPC clients, which follow them', async () => {
    await using resources = new Resources();
    const seer = await offerer(resources, 'seer');
    registerResolver(seer.registry);
    const client = new Client('folkmoot:///log', credentials.createInsecure());
    const [toBytes, toText] = [(said: string) => Buffer.from(said), String];
    const call = (): Promise<string> =>
      new Promise((resolve, reject) => {
        const options = { deadline: Date.now() + 5_000 };
        client.makeUnaryRequest('/Log/Who', toBytes, toText, 'x', options, (error, answer) => {
          if (error === null) resolve(answer ?? '');
          else reject(error);
        });
      });
    const kill = new Map<string, () => void>();
    for (const name of ['a', 'b']) {
      const { registry } = await offerer(resources, name, seer.node);
      const server = new Server();
      const who = {
        path: '/Log/Who',
        requestStream: false,
        responseStream: false,
        requestSerialize: toBytes,
        requestDeserialize: toText,
        responseSerialize: toBytes,
        responseDeserialize: toText,
      };
      server.addService(
        { who },
        {
          who: (_call: unknown, answer: (error: null, said: string) => void) => {
            answer(null, name);
          },
        },
      );
      const credential = ServerCredentials.createInsecure();
      const port = await new Promise<number>((resolve, reject) => {
        server.bindAsync('127.0.0.1:0', credential, (error, bound) => {
          if (error === null) resolve(bound);
          else reject(error);
        });
      });
      kill.set(name, () => {
        server.forceShutdown();
      });
      await registry.register({ service: 'log', port, address: '127.0.0.1' });
    }
    await seer.registry.waitFor('log', { min: 2 });
    const namesSaid = async (): Promise<string> => {
      const names = await Promise.all([call(), call(), call(), call()]);
      return [...new Set(names)].toSorted().join();
    };
    await waitFor(async () => (await namesSaid()) === 'a,b', { describe: 'both are called' });
    kill.get('a')?.();
    await waitFor(async () => (await namesSaid()) === 'b', { describe: 'the other one only' });
    client.close();
    kill.get('b')?.();
  });
});
