/** Situations in which the agents for `node:http` must do no worse than Node's own agents. */
// @module-tag io

import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import http from 'node:http';
import type { ClientRequest, IncomingMessage, Server } from 'node:http';
import https from 'node:https';
import { createServer as createTcpServer } from 'node:net';
import { text } from 'node:stream/consumers';
import { PassThrough } from 'node:stream';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type { TLSSocket } from 'node:tls';

import { describe, expect, it, onTestFinished, vi } from 'vitest';

import {
  RegistryAgent,
  RegistryHttpsAgent,
  withDeadline,
} from '../../../../src/clients/http/index.ts';
import type { RegistryHttpsAgentOptions } from '../../../../src/clients/http/index.ts';
import { FakeRegistry } from '../../../support/fakes/fake-registry.ts';
import { waitFor } from '../../../support/results/wait-for.ts';
import { testCertificate, testKey } from '../../../support/clients/certificate.ts';
import { closeAfterTest, start, url } from '../dispatchers.ts';
import { deadInstance, registryOf, served } from '../../../support/clients/servers.ts';

const secureUrl = url.replace('http', 'https');
const forEver = { waitMs: 600_000, connectTimeoutMs: 600_000 };

function secureAgentOf(registry: FakeRegistry, options?: RegistryHttpsAgentOptions) {
  const agent = new RegistryHttpsAgent(registry.asRegistry(), { ca: testCertificate, ...options });
  closeAfterTest({ [Symbol.asyncDispose]: async () => agent.destroy() });
  return agent;
}

async function started(name: string, server: Server) {
  const running = await served(name, server);
  closeAfterTest(running);
  return running;
}

/** The kernel accepts a connection, but no TLS handshake follows. */
const frozen = () => started('frozen', createTcpServer((socket) => socket.resume()) as Server);

const secure = () =>
  started(
    'secure',
    https.createServer({ cert: testCertificate, key: testKey }, (_, answer) => answer.end('safe')),
  );

async function answerOf(request: ClientRequest): Promise<string> {
  const [response] = await once(request, 'response');
  return text(response as IncomingMessage);
}

describe.each([
  ['its instance is frozen', async () => registryOf(await frozen())],
  ['it waits for an instance', async () => new FakeRegistry()],
])('while %s, a request ends', (_phase, registry) => {
  const giveUp = (request: ClientRequest) => () => request.destroy(new Error('too late'));

  it.each<[string, (agent: https.Agent) => ClientRequest, string]>([
    [
      'by its signal',
      (agent) => https.get(secureUrl, { agent, signal: AbortSignal.timeout(5) }),
      'aborted',
    ],
    [
      'by its option timeout',
      (agent) => {
        const request = https.get(secureUrl, { agent, timeout: 5 });
        return request.on('timeout', giveUp(request));
      },
      'too late',
    ],
    [
      'by setTimeout',
      (agent) => {
        const request = https.get(secureUrl, { agent });
        return request.setTimeout(5, giveUp(request));
      },
      'too late',
    ],
    [
      'by a timer that starts with the event socket, as in axios',
      (agent) => {
        const request = https.get(secureUrl, { agent });
        return request.on('socket', () => setImmediate(giveUp(request)));
      },
      'too late',
    ],
    ['at its deadline', (agent) => withDeadline(5, () => https.get(secureUrl, { agent })), '5 ms'],
    [
      'when the agent is destroyed',
      (agent) => https.get(secureUrl, { agent }).on('socket', () => agent.destroy()),
      'destroyed',
    ],
  ])('%s', async (_how, send, message) => {
    const services = await registry();
    const agent = secureAgentOf(services, { ...forEver, timeout: 600_000 });
    await expect(answerOf(send(agent))).rejects.toThrow(message);
    await waitFor(() => services.watches === 0 && Object.keys(agent.sockets).length === 0);
  });
});

describe('a request by https', () => {
  it('fails with ETIMEDOUT after connectTimeoutMs', async () => {
    const agent = secureAgentOf(registryOf(await frozen()), { connectTimeoutMs: 5 });
    await expect(answerOf(https.get(secureUrl, { agent }))).rejects.toMatchObject({
      code: 'ETIMEDOUT',
    });
  });

  /** Sends a request, and lets the default timeout for connecting pass at once. */
  function timedOut(registry: FakeRegistry): Promise<string> {
    vi.useFakeTimers({ toFake: ['setTimeout'] });
    try {
      const request = https.get(secureUrl, { agent: secureAgentOf(registry) });
      vi.advanceTimersByTime(3_000);
      return answerOf(request);
    } finally {
      vi.useRealTimers();
    }
  }

  it('leaves a frozen instance after the default timeout, but waits for the only instance', async () => {
    const [slow, well] = [await frozen(), await secure()];
    expect(await timedOut(registryOf(slow, well))).toBe('safe');
    expect(await timedOut(registryOf(well))).toBe('safe');
  });

  it('lets the caller refuse the certificate before anything is sent, also after a failover', async () => {
    const well = await secure();
    const registry = new FakeRegistry();
    registry.set([await deadInstance(), well.instance]);
    let requests = 0;
    well.server.on('request', () => (requests += 1));
    const request = https.get(secureUrl, { agent: secureAgentOf(registry) });
    request.on('socket', (socket: TLSSocket) => {
      socket.on('secureConnect', () => {
        request.destroy(new Error(`refused ${String(socket.getPeerCertificate().subject.CN)}`));
      });
    });
    await expect(answerOf(request)).rejects.toThrow('refused log.service.folkmoot');
    await waitFor(() => well.connections.open.size === 0);
    expect(requests).toBe(0);
  });

  it('verifies the certificate against the service name if it sends no server name', async () => {
    const agent = secureAgentOf(registryOf(await secure()), { servername: '' });
    expect(await answerOf(https.get(secureUrl, { agent }))).toBe('safe');
  });
});

it('a request that could not connect does not emit finish', async () => {
  const registry = new FakeRegistry();
  registry.set([await deadInstance()]);
  const request = https.get(secureUrl, { agent: secureAgentOf(registry) });
  const events: string[] = [];
  for (const name of ['finish', 'error']) request.on(name, () => events.push(name));
  await new Promise((resolve) => request.on('close', () => setImmediate(resolve)));
  expect(events).toEqual(['error']);
});

it('destroy ends the requests in the queue too, and the agent can be used again', async () => {
  const registry = registryOf(await frozen());
  const agent = secureAgentOf(registry, { ...forEver, maxSockets: 1 });
  const outcomes = Promise.allSettled(
    [1, 2, 3].map(() => answerOf(https.get(secureUrl, { agent }))),
  );
  agent.destroy();
  const ended = { reason: { code: 'ERR_STATE' } };
  expect(await outcomes).toMatchObject([ended, ended, ended]);
  registry.set([(await secure()).instance]);
  expect(await answerOf(https.get(secureUrl, { agent }))).toBe('safe');
});

it('createConnection passes all its arguments on for another host', async () => {
  const { port } = await secure();
  const agent = secureAgentOf(new FakeRegistry());
  const tls = { ca: testCertificate, servername: new URL(url).host };
  const create = agent.createConnection.bind(agent) as (...args: unknown[]) => TLSSocket;
  const socket = create(port, '127.0.0.1', tls);
  await once(socket, 'secureConnect');
  expect(socket.destroy().authorized).toBe(true);
});

describe('with proxyEnv', () => {
  it.each([{}, { NO_PROXY: '.service.folkmoot' }, { no_proxy: 'localhost' }])(
    'services are reached directly, and other hosts through the proxy (%j)',
    async (exempt) => {
      const [proxy, plain, safe] = [await start('proxy'), await start('plain'), await secure()];
      const at = `http://user:word@127.0.0.1:${proxy.port}`;
      const options = { proxyEnv: { HTTP_PROXY: at, HTTPS_PROXY: at, ...exempt } } as object;
      const agent = new RegistryAgent(registryOf(plain).asRegistry(), options);
      closeAfterTest({ [Symbol.asyncDispose]: async () => agent.destroy() });
      const secureAgent = secureAgentOf(registryOf(safe), options);
      expect(await answerOf(http.get(url, { agent }))).toBe('plain');
      expect(await answerOf(https.get(secureUrl, { agent: secureAgent }))).toBe('safe');
      expect(proxy.connections.taken).toBe(0);
      expect(plain.requests[0]?.url).toBe('/');
      expect(plain.requests[0]?.headers).not.toHaveProperty('proxy-authorization');
      expect(await answerOf(http.get(`http://127.0.0.1:${plain.port}/`, { agent }))).toBe('proxy');
    },
  );
});

describe("with a proxy in Node's global agents", () => {
  async function proxied() {
    const [proxy, plain, safe] = [await start('proxy'), await start('plain'), await secure()];
    proxy.server.on('connect', (_, socket) => socket.end('HTTP/1.1 403 Forbidden\r\n\r\n'));
    const at = `http://127.0.0.1:${proxy.port}`;
    onTestFinished(http.setGlobalProxyFromEnv({ HTTP_PROXY: at, HTTPS_PROXY: at }));
    return { plain, safe, other: `http://127.0.0.1:${plain.port}/` };
  }

  it('an agent that replaces them sends only other hosts through that proxy', async () => {
    const { plain, safe, other } = await proxied();
    http.globalAgent = new RegistryAgent(registryOf(plain).asRegistry(), { keepAlive: false });
    https.globalAgent = secureAgentOf(registryOf(safe));
    const sent = [http.get(url), https.get(secureUrl), http.get(other)];
    expect(await Promise.all(sent.map(answerOf))).toEqual(['plain', 'safe', 'proxy']);
    const tunnelled = answerOf(https.get(`https://127.0.0.1:${safe.port}/`));
    await expect(tunnelled).rejects.toMatchObject({ code: 'ERR_PROXY_TUNNEL' });
  });

  it('an empty proxyEnv turns the proxy off', async () => {
    const { plain, other } = await proxied();
    const agent = new RegistryAgent(registryOf(plain).asRegistry(), {
      keepAlive: false,
      proxyEnv: {},
    });
    expect(await answerOf(http.get(other, { agent }))).toBe('plain');
  });
});

it('an upload whose body fails reports the error of the body first', async () => {
  const server = http.createServer((request) => request.resume());
  const agent = new RegistryAgent(registryOf(await started('files', server)).asRegistry());
  closeAfterTest({ [Symbol.asyncDispose]: async () => agent.destroy() });
  const upload = (body: Readable) =>
    new Promise((resolve) => {
      pipeline(body, http.request(url, { method: 'PUT', agent }).on('error', resolve)).catch(
        resolve,
      );
    });
  expect(await upload(createReadStream('no-such-file'))).toMatchObject({ code: 'ENOENT' });
  const [body, error] = [new PassThrough(), new Error('the source broke')];
  body.write('a part');
  server.once('request', () => body.destroy(error));
  expect(await upload(body)).toBe(error);
});
