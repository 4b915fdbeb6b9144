/** Certificates that are verified against an IP address, or by a request's own function. */
// @module-tag io

import { once } from 'node:events';
import http from 'node:http';
import type { IncomingMessage } from 'node:http';
import https from 'node:https';
import { text } from 'node:stream/consumers';
import type { TLSSocket } from 'node:tls';

import { Agent, request } from 'undici';
import type { Dispatcher } from 'undici';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { RegistryHttpsAgent } from '../../../src/clients/http/index.ts';
import type { RegistryHttpsAgentOptions } from '../../../src/clients/http/index.ts';
import { registryInterceptor } from '../../../src/clients/undici/index.ts';
import type { FakeRegistry } from '../../support/fakes/fake-registry.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { certificates } from '../../support/tls/certificates.ts';
import { closeAfterTest, dispatcherOf, start, url as plainUrl } from './dispatchers.ts';
import { registryOf, served } from '../../support/clients/servers.ts';

const url = 'https://log.service.folkmoot/';
const { ca } = certificates;
const wrongName = { code: 'ERR_TLS_CERT_ALTNAME_INVALID' };

type Check = (name: string) => Error | undefined;

/** Its certificate has `localhost` and 127.0.0.1. It answers with the name that the client has sent, or `false`. */
async function secure(given = {}) {
  const server = https.createServer(
    { ...certificates.server, keepAliveTimeout: 600_000 },
    ({ socket }, response) => response.end(String((socket as TLSSocket).servername)),
  );
  const running = await served('secure', server, { given });
  closeAfterTest(running);
  return running;
}

function agentOf(registry: FakeRegistry, options: RegistryHttpsAgentOptions) {
  const agent = new RegistryHttpsAgent(registry.asRegistry(), { ca, timeout: 600_000, ...options });
  onTestFinished(() => agent.destroy());
  return agent;
}

async function byAgent(options: https.RequestOptions, get = https.get, to = url): Promise<string> {
  const [response] = await once(get(to, options), 'response');
  return text(response as IncomingMessage);
}

async function byUndici(dispatcher: Dispatcher, options = {}, to = url): Promise<string> {
  return (await request(to, { dispatcher, ...options })).body.text();
}

describe.each<
  [string, (registry: FakeRegistry, servername: string, tls?: object) => Promise<string>]
>([
  [
    'an agent',
    (registry, servername, tls) => byAgent({ agent: agentOf(registry, { servername, ...tls }) }),
  ],
  [
    'a request of node:https',
    (registry, servername, tls) => byAgent({ agent: agentOf(registry, {}), servername, ...tls }),
  ],
  [
    'a dispatcher',
    (registry, name, tls) =>
      byUndici(
        dispatcherOf(registry, { servername: () => name, pool: { connect: { ca, ...tls } } }),
      ),
  ],
  [
    "a dispatcher's pool",
    (registry, servername, tls) =>
      byUndici(dispatcherOf(registry, { pool: { connect: { ca, servername, ...tls } } })),
  ],
  [
    'a request of undici',
    (registry, servername, tls) =>
      byUndici(dispatcherOf(registry, { pool: { connect: { ca, ...tls } } }), { servername }),
  ],
])('an IP address as the servername of %s', (_, call) => {
  it.each(['127.0.0.1', 'localhost'])(
    'is verified, and no name is sent to an instance at %s',
    async (address) => {
      expect(await call(registryOf(await secure({ address })), '127.0.0.1')).toBe('false');
    },
  );

  it.each(['127.0.0.2', '::2', '[::2]'])('fails if the certificate lacks %s', async (address) => {
    await expect(call(registryOf(await secure()), address)).rejects.toMatchObject(wrongName);
  });

  it("goes to the user's checkServerIdentity", async () => {
    const checkServerIdentity = vi.fn<Check>();
    await call(registryOf(await secure()), '127.0.0.2', { checkServerIdentity });
    expect(checkServerIdentity.mock.calls.map(([name]) => name)).toEqual(['127.0.0.2']);
  });
});

it('a connection that was verified for one address serves no request for another', async () => {
  const registry = registryOf(await secure());
  const [agent, dispatcher] = [
    agentOf(registry, {}),
    dispatcherOf(registry, { pool: { connect: { ca } } }),
  ];
  for (const call of [
    (tls: object) => byAgent({ agent, ...tls }),
    (tls: object) => byUndici(dispatcher, tls),
  ]) {
    await call({ servername: '127.0.0.1' });
    await expect(call({ servername: '127.0.0.2' })).rejects.toMatchObject(wrongName);
  }
});

it('the interceptor refuses an IP address as the servername, but only for https', async () => {
  const [safe, plain] = [await secure(), await start('plain')];
  const registry = registryOf(safe);
  const agent = new Agent({ connect: { ca } });
  onTestFinished(() => agent.destroy());
  const dispatcher = agent.compose(
    registryInterceptor(registry.asRegistry(), { servername: ({ address }) => address }),
  );
  await expect(byUndici(dispatcher)).rejects.toMatchObject({
    code: 'ERR_OPTION',
    message: expect.stringContaining('use registryDispatcher'),
  });
  expect(safe.connections.taken).toBe(0);
  registry.set([plain.instance]);
  expect(await byUndici(dispatcher, {}, plainUrl)).toBe('plain');
});

describe('a request with its own checkServerIdentity', () => {
  const servername = 'localhost';

  it('leaves no idle connection behind', async () => {
    const server = await secure();
    const agent = agentOf(registryOf(server), { servername });
    for (let count = 0; count < 3; count += 1)
      await byAgent({ agent, checkServerIdentity: () => undefined });
    await waitFor(() => server.connections.open.size === 0);
    expect(agent.freeSockets).toEqual({});
  });

  it.each([
    ['https.get', 'a service', https.get],
    ['http.get', 'a service', http.get],
    ['http.get', 'another host', http.get],
  ])('is checked through %s to %s, although a connection is idle', async (_, what, get) => {
    const server = await secure();
    const agent = agentOf(registryOf(server), { servername });
    const to = what === 'a service' ? url : `https://127.0.0.1:${server.port}/`;
    await byAgent({ agent }, get, to);
    await waitFor(() => Object.keys(agent.freeSockets).length > 0);
    const checkServerIdentity = () => new Error('not the pinned key');
    await expect(byAgent({ agent, checkServerIdentity }, get, to)).rejects.toThrow(
      'not the pinned key',
    );
  });
});

it.each([{ servername: '127.0.0.1' }, { checkServerIdentity: () => undefined }])(
  'an agent with %o keeps its connection',
  async (options) => {
    const server = await secure();
    const agent = agentOf(registryOf(server), options);
    await byAgent({ agent });
    await waitFor(() => Object.keys(agent.freeSockets).length > 0);
    await byAgent({ agent });
    expect(server.connections.taken).toBe(1);
  },
);
