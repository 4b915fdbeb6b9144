/** Requests by node:http and node:https to services, over real connections. */
// @module-tag io

import { once } from 'node:events';
import { get } from 'node:http';
import { createServer as createTlsServer, get as getByTls } from 'node:https';
import type { Duplex } from 'node:stream';
import { text } from 'node:stream/consumers';

import { afterEach, describe, expect, it } from 'vitest';

import { RegistryAgent, RegistryHttpsAgent } from '../../../../src/clients/http/index.ts';
import type { RegistryAgentOptions } from '../../../../src/clients/http/index.ts';
import { FakeRegistry } from '../../../support/fakes/fake-registry.ts';
import { waitFor } from '../../../support/results/wait-for.ts';
import { testCertificate, testKey } from '../../../support/clients/certificate.ts';
import { deadInstance, served, testServer } from '../../../support/clients/servers.ts';
import type { TestServer } from '../../../support/clients/servers.ts';

const url = 'http://log.service.folkmoot/';
const open: AsyncDisposable[] = [];

afterEach(async () => {
  for (const one of open.splice(0).toReversed()) await one[Symbol.asyncDispose]();
});

async function start(...given: Parameters<typeof testServer>): Promise<TestServer> {
  const server = await testServer(...given);
  open.push(server);
  return server;
}

function agentOf(registry: FakeRegistry, options?: RegistryAgentOptions): RegistryAgent {
  const agent = new RegistryAgent(registry.asRegistry(), options);
  open.push({
    [Symbol.asyncDispose]: async () => {
      agent.destroy();
    },
  });
  return agent;
}

function ask(agent: RegistryAgent, at = url): Promise<string> {
  return new Promise((resolve, reject) => {
    get(at, { agent }, (response) => {
      text(response).then(resolve, reject);
    }).on('error', reject);
  });
}

describe('an agent for node:http', () => {
  it('connects to an instance, and to other hosts as always', async () => {
    const one = await start('one');
    const registry = new FakeRegistry();
    registry.set([one.instance]);
    const agent = agentOf(registry);
    expect(await ask(agent)).toBe('one');
    expect(await ask(agent, `http://127.0.0.1:${one.port}/`)).toBe('one');
    expect(one.requests.map(({ headers }) => headers.host)).toEqual([
      'log.service.folkmoot',
      `127.0.0.1:${one.port}`,
    ]);
  });

  it('connects to the next instance when one refuses, and asks that one last for a while', async () => {
    const one = await start('one');
    const registry = new FakeRegistry();
    registry.set([await deadInstance('a'), await deadInstance('b'), one.instance]);
    const agent = agentOf(registry, { keepAlive: false });
    expect(await ask(agent)).toBe('one');
    expect(registry.resolved).toHaveLength(3);
    expect(await ask(agent)).toBe('one');
    expect(registry.resolved).toHaveLength(4);
  });

  it('names the instances that could not be reached', async () => {
    const dead = await deadInstance();
    const registry = new FakeRegistry();
    registry.set([dead]);
    await expect(ask(agentOf(registry))).rejects.toMatchObject({
      code: 'ECONNREFUSED',
      details: { service: 'log', known: 1 },
      message: expect.stringContaining(`127.0.0.1:${dead.port} ECONNREFUSED`) as string,
    });
    await expect(ask(agentOf(new FakeRegistry()))).rejects.toMatchObject({
      code: 'ERR_NO_INSTANCE',
      details: { known: 0 },
    });
  });

  it('calls all instances in turn, and keeps one connection to each', async () => {
    const [one, two] = [await start('one'), await start('two')];
    const registry = new FakeRegistry();
    registry.set([one.instance, two.instance]);
    const agent = agentOf(registry, { strategy: 'round-robin' });
    for (let at = 0; at < 6; at += 1) await ask(agent);
    expect([one.requests.length, two.requests.length]).toEqual([3, 3]);
    expect([one.connections.taken, two.connections.taken]).toEqual([1, 1]);
  });

  it('reuses its connection when it may open no other', async () => {
    const [one, two] = [await start('one'), await start('two')];
    const registry = new FakeRegistry();
    registry.set([one.instance, two.instance]);
    const agent = agentOf(registry, { strategy: 'round-robin', maxTotalSockets: 1 });
    for (let at = 0; at < 4; at += 1) await ask(agent);
    expect(one.connections.taken + two.connections.taken).toBe(1);
  });

  it('leaves an instance that fails, though it has the only connection of maxTotalSockets', async () => {
    const bad = await start('bad', (_request, response) => void response.writeHead(503).end('bad'));
    const good = await start('good');
    const registry = new FakeRegistry();
    registry.set([bad.instance]);
    const agent = agentOf(registry, { maxTotalSockets: 1 });
    await ask(agent);
    registry.set([bad.instance, good.instance]);
    for (let at = 0; at < 30; at += 1) await ask(agent);
    expect(good.requests.length).toBeGreaterThan(20);
  });

  it('gives a socket the same timeout listeners as the plain agent', async () => {
    const one = await start('one');
    const registry = new FakeRegistry();
    registry.set([one.instance]);
    const listenersAt = async (at: string): Promise<number> => {
      const request = get(at, { agent: agentOf(registry) }).on('error', () => undefined);
      const [socket] = (await once(request, 'socket')) as [Duplex];
      return socket.listenerCount('timeout');
    };
    expect(await listenersAt(url)).toBe(await listenersAt(`http://127.0.0.1:${one.port}/`));
  });

  it('sends a request with a key to its owner, though only another instance has a connection', async () => {
    const [one, two] = [await start('one'), await start('two')];
    const registry = new FakeRegistry();
    registry.set([one.instance]);
    const agent = agentOf(registry, { rendezvousKey: 'k', maxTotalSockets: 1 });
    expect(await ask(agent)).toBe('one');
    registry.set([one.instance, two.instance]);
    expect(await ask(agent)).toBe('two');
  });

  it('closes an idle connection before the server does, as the server announced', async () => {
    const one = await start('one', (_request, response) => {
      response.setHeader('keep-alive', 'timeout=2').end('one');
    });
    one.server.keepAliveTimeout = 60_000;
    const registry = new FakeRegistry();
    registry.set([one.instance]);
    await ask(agentOf(registry));
    await waitFor(() => one.connections.open.size === 0, { describe: 'it is closed' });
  });

  it('uses connections again, in turn', async () => {
    const [one, two] = [await start('one'), await start('two')];
    const registry = new FakeRegistry();
    registry.set([one.instance, two.instance]);
    const agent = agentOf(registry, { strategy: 'round-robin' });
    const answers = await Promise.all([ask(agent), ask(agent)]);
    expect(answers.toSorted()).toEqual(['one', 'two']);
    for (let at = 0; at < 4; at += 1) await ask(agent);
    expect([one.requests.length, two.requests.length]).toEqual([3, 3]);
    expect(one.connections.taken + two.connections.taken).toBe(2);
  });

  it('closes idle connections when their instance goes, and busy ones when their request ends', async () => {
    const held: (() => void)[] = [];
    const one = await start('one');
    const slow = await start('slow', (_request, response) => held.push(() => response.end('late')));
    const registry = new FakeRegistry();
    registry.set([one.instance]);
    const agent = agentOf(registry);
    expect(await ask(agent)).toBe('one');
    registry.set([slow.instance]);
    await waitFor(() => one.connections.open.size === 0, { describe: 'the idle one is closed' });
    const answer = ask(agent);
    await waitFor(() => held.length === 1, { describe: 'the request arrives' });
    registry.set([one.instance]);
    held[0]?.();
    expect(await answer).toBe('late');
    await waitFor(() => slow.connections.open.size === 0, { describe: 'the other is closed' });
    expect(await ask(agent)).toBe('one');
  });

  it('follows a service for as long as it has connections to it', async () => {
    const one = await start('one');
    const registry = new FakeRegistry();
    registry.set([one.instance]);
    const agent = agentOf(registry);
    await ask(agent);
    expect(registry.watches).toBe(1);
    await one.kill();
    await waitFor(() => registry.watches === 0, { describe: 'nothing is followed any more' });
  });

  it('carries 200 requests at once', async () => {
    const servers = [await start('one'), await start('two'), await start('three')];
    const registry = new FakeRegistry();
    registry.set([await deadInstance(), ...servers.map((server) => server.instance)]);
    const agent = agentOf(registry, { strategy: 'round-robin' });
    const answers = await Promise.all(Array.from({ length: 200 }, () => ask(agent)));
    for (const { name } of servers) {
      expect(answers.filter((answer) => answer === name).length).toBeGreaterThan(40);
    }
  });

  it('keeps to its limit of concurrent connections, and continues after some fail', async () => {
    const one = await start('one');
    const registry = new FakeRegistry();
    registry.set([one.instance]);
    const agent = agentOf(registry, { maxSockets: 2 });
    const answers = await Promise.all(Array.from({ length: 20 }, () => ask(agent)));
    expect(answers).toHaveLength(20);
    expect(one.connections.taken).toBe(2);
    registry.set([]);
    const refused = await Promise.allSettled(Array.from({ length: 5 }, () => ask(agent)));
    expect(refused.map(({ status }) => status)).toEqual(Array(5).fill('rejected'));
  });

  it('connects to no further instance if the retry budget is used up', async () => {
    const well = await start('well');
    const registry = new FakeRegistry();
    registry.set([await deadInstance('dead'), well.instance]);
    const none = { budgetPercent: 0, minRetries: 0 };
    const error: unknown = await ask(agentOf(registry, { retryBudget: none })).catch(
      (reason: unknown) => reason,
    );
    expect(error).toMatchObject({ code: 'ECONNREFUSED' });
    const agent = agentOf(registry, {
      retryBudget: { budgetPercent: 100, minRetries: 0 },
    });
    expect(await ask(agent)).toBe('well');
  });

  it('leaves out an instance that fails or is late for a while, if that is asked for', async () => {
    const well = await start('well');
    const registry = new FakeRegistry();
    const outlierDetection = { consecutive5xx: 2 };
    const answers = async (agent: RegistryAgent): Promise<readonly string[]> => {
      const all: string[] = [];
      for (let count = 0; count < 4; count += 1) {
        all.push(await ask(agent).catch(({ message }: Error) => message));
      }
      return all;
    };
    const failing = await start('failing', (_request, response) => {
      response.writeHead(500).end('failing');
    });
    registry.set([failing.instance, well.instance]);
    expect(await answers(agentOf(registry))).toEqual(Array.from({ length: 4 }, () => 'failing'));
    const detecting = agentOf(registry, { outlierDetection });
    expect(await answers(detecting)).toEqual(['failing', 'failing', 'well', 'well']);

    const breaking = await start('breaking', ({ socket }) => socket.destroy());
    registry.set([breaking.instance, well.instance]);
    const broken = await answers(agentOf(registry, { outlierDetection }));
    expect(broken).toEqual(['socket hang up', 'socket hang up', 'well', 'well']);

    const mute = await start('mute', () => undefined);
    registry.set([mute.instance, well.instance]);
    const agent = agentOf(registry, { outlierDetection });
    const giveUp = (how: 'timeout' | 'arrival'): Promise<unknown> => {
      const request = get(url, { agent, ...(how === 'timeout' && { timeout: 10 }) });
      if (how === 'timeout') request.once('timeout', () => request.destroy());
      else mute.server.once('request', () => request.destroy());
      return once(request, 'error').catch(() => undefined);
    };
    // That its caller gives a request up says nothing about the instance.
    for (let count = 0; count < 3; count += 1) await giveUp('arrival');
    expect(mute.requests.length).toBeGreaterThan(0);
    await giveUp('timeout');
    await giveUp('timeout');
    expect(await ask(agent)).toBe('well');
  });

  it('ends a request whose instance is lost, and names the instance', async () => {
    const hung = await start('hung', () => undefined);
    const registry = new FakeRegistry();
    registry.set([hung.instance]);
    const answer = ask(agentOf(registry, { silenceMs: 10 }));
    await waitFor(() => hung.requests.length === 1, { describe: 'the request arrives' });
    registry.set([{ ...hung.instance, nodeStatus: 'failed' }]);
    await expect(answer).rejects.toMatchObject({
      code: 'ERR_INSTANCE_LOST',
      details: { service: 'log', node: 'hung', address: `127.0.0.1:${hung.port}` },
    });
  });

  it('leaves an upgraded connection alone, however silent it is when the node of its instance fails', async () => {
    const [one, hung] = [await start('one'), await start('hung', () => undefined)];
    one.server.on('upgrade', (_request, socket) => {
      socket.write('HTTP/1.1 101 Echo\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\n');
      socket.pipe(socket);
    });
    const registry = new FakeRegistry();
    registry.set([one.instance]);
    const agent = agentOf(registry, { silenceMs: 10 });
    const headers = { connection: 'Upgrade', upgrade: 'echo' };
    const socket = await new Promise<Duplex>((resolve, reject) => {
      const request = get(url, { agent, headers }).on('error', reject);
      request.on('upgrade', (_response, upgraded) => resolve(upgraded));
    });
    registry.set([hung.instance]);
    const answer = ask(agent);
    await waitFor(() => hung.requests.length === 1, { describe: 'the request arrives' });
    registry.set([one.instance, hung.instance].map((up) => ({ ...up, nodeStatus: 'failed' })));
    // Both have been silent for as long.
    await expect(answer).rejects.toMatchObject({ code: 'ERR_INSTANCE_LOST' });
    socket.end('hello');
    expect(await text(socket)).toBe('hello');
  });

  it('waits for an instance, until it is destroyed', async () => {
    const one = await start('one');
    const registry = new FakeRegistry();
    const agent = agentOf(registry, { waitMs: 60_000 });
    const answer = ask(agent);
    await waitFor(() => registry.watches > 0, { describe: 'the request waits' });
    registry.set([one.instance]);
    expect(await answer).toBe('one');
    registry.set([]);
    const refused = ask(agent);
    agent.destroy();
    await expect(refused).rejects.toMatchObject({ code: 'ERR_STATE' });
  });
});

describe('an agent for node:https', () => {
  it('verifies the certificate by the name of the service', async () => {
    const server = createTlsServer({ key: testKey, cert: testCertificate }, (_request, response) =>
      response.end('secret'),
    );
    const one = await served('one', server);
    open.push(one);
    const registry = new FakeRegistry();
    registry.set([await deadInstance(), one.instance]);
    const askByTls = (options: object): Promise<string> => {
      const agent = new RegistryHttpsAgent(registry.asRegistry(), options);
      return new Promise<string>((resolve, reject) => {
        getByTls(url.replace('http:', 'https:'), { agent }, (response) => {
          text(response).then(resolve, reject);
        }).on('error', reject);
      }).finally(() => {
        agent.destroy();
      });
    };
    expect(await askByTls({ ca: testCertificate })).toBe('secret');
    await expect(askByTls({ ca: testCertificate, servername: 'other.name' })).rejects.toMatchObject(
      {
        code: 'ERR_TLS_CERT_ALTNAME_INVALID',
        message: expect.stringContaining('ERR_TLS_CERT_ALTNAME_INVALID') as string,
      },
    );
    await expect(askByTls({})).rejects.toMatchObject({ code: 'DEPTH_ZERO_SELF_SIGNED_CERT' });
  });
});
