/** What each client does with real connections to an instance whose node does not answer pings. */
// @module-tag long
// @module-tag io

import { once } from 'node:events';
import { request as httpRequest } from 'node:http';
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import { createServer as createTlsServer, request as httpsRequest } from 'node:https';
import { createServer as createTcpServer } from 'node:net';
import { text } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';

import { fetch } from 'undici';
import { afterEach, describe, expect, it, vi } from 'vitest';

import { RegistryAgent, RegistryHttpsAgent } from '../../../../src/clients/http/index.ts';
import type { RegistryAgentOptions } from '../../../../src/clients/http/index.ts';
import type { RegistryDispatcherOptions } from '../../../../src/clients/undici/index.ts';
import type { ServiceInstance } from '../../../../src/registry/api.ts';
import { FakeRegistry } from '../../../support/fakes/fake-registry.ts';
import { waitFor } from '../../../support/results/wait-for.ts';
import { testCertificate, testKey } from '../../../support/clients/certificate.ts';
import { closeAfterTest, start, url } from '../dispatchers.ts';
import { clientOf, closeAll, namesSaid, say, start as startGrpc } from '../grpc-echo.ts';
import { http1, protocols } from '../protocols.ts';
import { served } from '../../../support/clients/servers.ts';

afterEach(closeAll);

/** A registry in which the nodes whose names begin with `gone` answer no pings until the test says so. */
class Cluster extends FakeRegistry implements AsyncDisposable {
  isGone = true;
  #timeouts = 0;

  constructor(...instances: ServiceInstance[]) {
    super();
    this.set(instances);
    this.reachability = { quietMs: 10, isSilent: (node) => this.#ping(node) };
    closeAfterTest(this);
  }

  /** Resolves when the client has reacted to a ping that times out from now on. */
  async pingTimedOut(): Promise<void> {
    const enough = this.#timeouts + 2;
    await waitFor(() => this.#timeouts >= enough);
  }

  /** Lets the node answer, and resolves when the client has seen that. */
  async pingAnswered(): Promise<void> {
    const enough = this.#timeouts + 1;
    this.isGone = false;
    await waitFor(() => this.#timeouts >= enough);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.isGone = false;
  }

  async #ping(node: string): Promise<boolean> {
    if (!node.startsWith('gone') || !this.isGone) return false;
    await pause(5);
    this.#timeouts += 1;
    return this.isGone;
  }
}

/** Two instances. Requests go to `gone` first, which holds them until `wake` is called. */
async function twoInstances(protocol = http1) {
  const held: ServerResponse[] = [];
  const gone = await protocol.start('gone', (_request, response) => void held.push(response));
  const well = await protocol.start('well');
  const wake = (): void => {
    for (const response of held.splice(0)) response.end('gone');
  };
  return { gone, well, held, wake, cluster: new Cluster(gone.instance, well.instance) };
}

/** Two instances for TLS. `gone` accepts a TCP connection, but never completes the handshake. */
async function twoTlsInstances() {
  const gone = await served('gone', createTcpServer((socket) => socket.resume()) as Server);
  const server = createTlsServer({ cert: testCertificate, key: testKey }, (request, response) =>
    request.pipe(response),
  );
  const well = await served('well', server);
  closeAfterTest(gone, well);
  return new Cluster(gone.instance, well.instance);
}

describe.each(protocols)('undici over $name', (protocol) => {
  it('sends reads again, and avoids the instance until its node answers', async () => {
    const { gone, well, held, wake, cluster } = await twoInstances(protocol);
    const dispatcher = protocol.dispatcherOf(cluster);
    const query = fetch(protocol.url, { dispatcher, method: 'QUERY', body: 'record' });
    expect(
      await Promise.all([protocol.get(dispatcher), query.then((answer) => answer.text())]),
    ).toEqual(['well', 'well']);
    expect(well.bodies).toContain('record');
    const asked = gone.requests.length;
    for (let count = 0; count < 5; count += 1) expect(await protocol.get(dispatcher)).toBe('well');
    expect(gone.requests).toHaveLength(asked);
    cluster.isGone = false;
    held.length = 0;
    gone.server.on('request', wake);
    await waitFor(async () => (await protocol.get(dispatcher)) === 'gone');
  });

  const staying: readonly [string, string, RegistryDispatcherOptions][] = [
    ['is not idempotent', 'POST', {}],
    ['is not idempotent, even with retryNonIdempotent', 'POST', { retryNonIdempotent: true }],
    ['is a PUT, which could undo a later write', 'PUT', {}],
    ['is a DELETE', 'DELETE', {}],
    ['has no attempt left', 'GET', { attemptsMax: 1 }],
    ['has no retry budget', 'GET', { retryBudget: { budgetPercent: 0, minRetries: 0 } }],
  ];

  it.each(staying)('neither repeats nor ends a request that %s', async (_name, method, options) => {
    const { well, held, wake, cluster } = await twoInstances(protocol);
    cluster.isGone = false;
    const response = fetch(protocol.url, {
      dispatcher: protocol.dispatcherOf(cluster, options),
      method,
    });
    await waitFor(() => held.length === 1);
    cluster.isGone = true;
    await cluster.pingTimedOut();
    wake();
    expect(await (await response).text()).toBe('gone');
    expect(well.requests).toEqual([]);
  });

  it('keeps waiting for the only instance', async () => {
    const { gone, held, wake, cluster } = await twoInstances(protocol);
    cluster.set([gone.instance]);
    const answer = protocol.get(protocol.dispatcherOf(cluster));
    await waitFor(() => held.length === 1);
    await cluster.pingTimedOut();
    wake();
    expect(await answer).toBe('gone');
    expect(gone.requests).toHaveLength(1);
  });

  it('does not interrupt a download', async () => {
    const { gone, well, held, wake, cluster } = await twoInstances(protocol);
    cluster.isGone = false;
    gone.server.on('request', () => held[0]?.write('half, '));
    const response = await fetch(protocol.url, { dispatcher: protocol.dispatcherOf(cluster) });
    cluster.isGone = true;
    await cluster.pingTimedOut();
    wake();
    expect(await response.text()).toBe('half, gone');
    expect(well.requests).toEqual([]);
  });

  it('moves a POST that waits for a connection, and never writes it to the first instance', async () => {
    const { gone, well, held, wake, cluster } = await twoInstances(protocol);
    cluster.isGone = false;
    const dispatcher = protocol.dispatcherOf(cluster, protocol.oneAtATime);
    const post = async (body: string): Promise<string> =>
      (await fetch(protocol.url, { dispatcher, method: 'POST', body })).text();
    const [first, second] = [post('first'), post('second')];
    await waitFor(() => held.length === 1);
    cluster.isGone = true;
    expect(await second).toBe('well');
    wake();
    expect(await first).toBe('gone');
    await dispatcher.close();
    expect([gone.requests.length, well.bodies]).toEqual([1, ['second']]);
  });

  it('moves a POST that waits behind a read, although the read frees its place', async () => {
    const { gone, held, cluster } = await twoInstances(protocol);
    cluster.isGone = false;
    const dispatcher = protocol.dispatcherOf(cluster, protocol.oneAtATime);
    const read = protocol.get(dispatcher);
    await waitFor(() => held.length === 1);
    const write = fetch(protocol.url, { dispatcher, method: 'POST', body: 'x' });
    cluster.isGone = true;
    expect([await read, await (await write).text()]).toEqual(['well', 'well']);
    expect(gone.requests).toHaveLength(1);
  });
});

describe('node:http', () => {
  function send(agent: RegistryAgent | RegistryHttpsAgent, body = ''): Promise<string> {
    const isTls = agent instanceof RegistryHttpsAgent;
    const [request, at] = isTls ? [httpsRequest, url.replace('http', 'https')] : [httpRequest, url];
    return new Promise((resolve, reject) => {
      request(at, { agent, method: 'POST' }, (response) => resolve(text(response)))
        .on('error', reject)
        .end(body);
    });
  }

  it('avoids the instance, and lets a written POST go on', async () => {
    const { gone, held, wake, cluster } = await twoInstances();
    cluster.isGone = false;
    const agent = new RegistryAgent(cluster.asRegistry());
    closeAfterTest({ [Symbol.asyncDispose]: async () => agent.destroy() });
    const first = send(agent);
    await waitFor(() => held.length === 1);
    cluster.isGone = true;
    await cluster.pingTimedOut();
    expect(await send(agent)).toBe('well');
    wake();
    expect([await first, gone.requests.length]).toEqual(['gone', 1]);
  });

  function read(cluster: Cluster, options?: RegistryAgentOptions): Promise<IncomingMessage> {
    const agent = new RegistryAgent(cluster.asRegistry(), options);
    closeAfterTest({ [Symbol.asyncDispose]: async () => agent.destroy() });
    return new Promise((resolve, reject) => {
      httpRequest(url, { agent, headers: { 'x-tenant': 'ä' } }, resolve)
        .on('error', reject)
        .end();
    });
  }

  it('sends a written GET again, with backpressure, and discards the late response of the first instance', async () => {
    const { gone, held, wake, cluster } = await twoInstances();
    const body = 'record '.repeat(300_000);
    const well = await start('well', (_request, response) => response.end(body));
    cluster.set([gone.instance]);
    const answer = read(cluster);
    await waitFor(() => held.length === 1);
    cluster.add(well.instance);
    const response = await answer;
    wake();
    await waitFor(() => response.socket.bytesRead > 0);
    expect(response.complete).toBe(false);
    expect((await text(response)) === body).toBe(true);
    expect(well.requests.map(({ rawHeaders }) => rawHeaders)).toEqual([
      gone.requests[0]?.rawHeaders,
    ]);
    await waitFor(() => gone.connections.open.size + well.connections.open.size === 0);
  });

  it.each([
    ['is slower', () => undefined],
    ['breaks the connection', ({ socket }: IncomingMessage) => void socket.destroy()],
  ])('takes the response of the first instance if the second %s', async (_name, listener) => {
    const { gone, held, wake, cluster } = await twoInstances();
    const other = await start('other', listener);
    cluster.set([gone.instance, other.instance]);
    const answer = read(cluster);
    await waitFor(() => held.length === 1 && other.requests.length === 1);
    await cluster.pingTimedOut();
    wake();
    expect(await text(await answer)).toBe('gone');
    await waitFor(() => other.connections.open.size === 0);
    expect(other.requests).toHaveLength(1);
  });

  it.each([
    ['is lost too', 'gone-too', () => undefined],
    ['breaks the connection', 'other', ({ socket }: IncomingMessage) => void socket.destroy()],
  ])('sends a GET to a third instance if the second %s', async (_what, name, listener) => {
    const { gone, well, cluster } = await twoInstances();
    const second = await start(name, listener);
    cluster.set([gone.instance, second.instance]);
    const answer = read(cluster);
    await waitFor(() => second.requests.length === 1);
    cluster.add(well.instance);
    expect(await text(await answer)).toBe('well');
    await waitFor(() => second.connections.open.size === 0);
    expect([gone, second, well].map(({ requests }) => requests.length)).toEqual([1, 1, 1]);
  });

  it.each([
    ['the second is only slow', 'slow', {}],
    ['it has no attempt left', 'gone-too', { attemptsMax: 2 }],
  ])('sends a GET to no third instance if %s', async (_what, name, options) => {
    const { gone, well, wake, cluster } = await twoInstances();
    const second = await start(name, () => undefined);
    cluster.set([gone.instance, second.instance]);
    const answer = read(cluster, options);
    await waitFor(() => gone.requests.length + second.requests.length === 2);
    cluster.add(well.instance);
    for (let count = 0; count < 10; count += 1) await cluster.pingTimedOut();
    wake();
    expect([await text(await answer), well.connections.taken]).toEqual(['gone', 0]);
  });

  it('counts a GET that was sent again as a failure of the first instance', async () => {
    const { gone, well, held, cluster } = await twoInstances();
    const agent = new RegistryAgent(cluster.asRegistry(), {
      outlierDetection: { consecutive5xx: 1, maxEjectionPercent: 50 },
    });
    const ask = async () => text((await once(httpRequest(url, { agent }).end(), 'response'))[0]);
    cluster.isGone = false;
    const first = ask();
    await waitFor(() => held.length === 1);
    cluster.isGone = true;
    expect(await first).toBe('well');
    gone.server.on('request', (_request, response) => response.end('gone'));
    // The client pings the node no longer, so only the ejection keeps requests away.
    await cluster.pingAnswered();
    expect([await ask(), await ask()]).toEqual(['well', 'well']);
    expect([gone.requests.length, well.requests.length]).toEqual([1, 3]);
    agent.destroy();
  });

  it('sends a GET only once with resendReads: false', async () => {
    const { well, held, wake, cluster } = await twoInstances();
    cluster.isGone = false;
    const answer = read(cluster, { resendReads: false });
    await waitFor(() => held.length === 1);
    cluster.isGone = true;
    await cluster.pingTimedOut();
    wake();
    expect([await text(await answer), well.connections.taken]).toEqual(['gone', 0]);
  });

  it('reports a response of the second instance that breaks off', async () => {
    const { gone, cluster } = await twoInstances();
    const other = await start('other', (_request, response) => response.write('half'));
    cluster.set([gone.instance, other.instance]);
    const body = text(await read(cluster));
    void other.kill();
    await expect(body).rejects.toMatchObject({ code: 'ECONNRESET' });
  });

  it('sends a GET again over TLS', async () => {
    const tls = { cert: testCertificate, key: testKey };
    const gone = await served('gone', createTlsServer(tls));
    const well = await served(
      'well',
      createTlsServer(tls, (_request, response) => response.end('well')),
    );
    closeAfterTest(gone, well);
    const cluster = new Cluster(gone.instance);
    gone.server.on('request', () => cluster.add(well.instance));
    const agent = new RegistryHttpsAgent(cluster.asRegistry(), { ca: testCertificate });
    closeAfterTest({ [Symbol.asyncDispose]: async () => agent.destroy() });
    const [response] = await once(
      httpsRequest(url.replace('http', 'https'), { agent }).end(),
      'response',
    );
    expect(await text(response as IncomingMessage)).toBe('well');
  });

  it('moves a request that is still connecting', async () => {
    const cluster = await twoTlsInstances();
    const agent = new RegistryHttpsAgent(cluster.asRegistry(), {
      ca: testCertificate,
      connectTimeoutMs: 600_000,
    });
    closeAfterTest({ [Symbol.asyncDispose]: async () => agent.destroy() });
    expect(await send(agent, 'record')).toBe('record');
  });
});

describe('gRPC', () => {
  const retryPolicy = {
    maxAttempts: 2,
    initialBackoff: '0.01s',
    maxBackoff: '0.01s',
    backoffMultiplier: 1,
    retryableStatusCodes: ['UNAVAILABLE'],
  };

  /** Makes one call that `gone` receives and never answers, and then adds a second instance. */
  async function stuckCall(config: object, body = 'x') {
    const [gone, well] = [await startGrpc('gone', {}, true), await startGrpc('well')];
    const cluster = new Cluster(gone.instance);
    const client = clientOf(cluster, { 'grpc.service_config': JSON.stringify(config) });
    const answer = say(client, body, Infinity);
    await waitFor(() => gone.authorities.length === 1);
    await cluster.pingTimedOut();
    cluster.add(well.instance);
    return { gone, well, cluster, client, answer };
  }

  it('sends a call again if its retry policy allows that, once there is another instance', async () => {
    const { gone, answer } = await stuckCall({
      methodConfig: [{ name: [{ service: 'test.Echo' }], retryPolicy }],
    });
    expect(await answer).toBe('well: x');
    expect(gone.authorities).toHaveLength(1);
  });

  it('sends a call to a third instance if the second is lost too', async () => {
    const lost = [await startGrpc('gone', {}, true), await startGrpc('gone-too', {}, true)];
    const cluster = new Cluster(...lost.map(({ instance }) => instance));
    const methodConfig = [{ name: [{}], retryPolicy: { ...retryPolicy, maxAttempts: 3 } }];
    const client = clientOf(cluster, { 'grpc.service_config': JSON.stringify({ methodConfig }) });
    const answer = say(client, 'x', Infinity);
    await waitFor(() => lost.every(({ authorities }) => authorities.length === 1));
    cluster.add((await startGrpc('well')).instance);
    expect(await answer).toBe('well: x');
  });

  it.each([
    [
      'has no retry policy',
      { methodConfig: [{ name: [{ service: 'test.Other' }], retryPolicy }] },
      'x',
    ],
    ['is large', { methodConfig: [{ name: [{}], retryPolicy }] }, 'x'.repeat(70_000)],
    [
      'may be throttled',
      {
        methodConfig: [{ name: [{}], retryPolicy }],
        retryThrottling: { maxTokens: 10, tokenRatio: 1 },
      },
      'x',
    ],
  ])('avoids the instance, but does not end a call that %s', async (_name, config, body) => {
    const { well, cluster, client, answer } = await stuckCall(config, body);
    let isOver = false;
    void answer.catch(() => undefined).finally(() => (isOver = true));
    await waitFor(() => say(client, 'y', 200).catch(() => false));
    expect(await namesSaid(client, 6)).toEqual(new Set(['well']));
    const asked = well.authorities.length;
    await cluster.pingTimedOut();
    expect([isOver, well.authorities.length]).toEqual([false, asked]);
  });

  it('avoids an instance whose node another member suspects, until the node refutes that', async () => {
    // With a running clock, a pause of the process would make the one instance that has calls look slow.
    using clock = vi.spyOn(performance, 'now');
    clock.mockReturnValue(performance.now());
    const [one, two] = [await startGrpc('one'), await startGrpc('two')];
    const cluster = new Cluster(one.instance, two.instance);
    const client = clientOf(cluster);
    await waitFor(async () => (await namesSaid(client, 4)).size === 2);
    cluster.set([{ ...one.instance, nodeStatus: 'suspect' }, two.instance]);
    expect(await namesSaid(client, 6)).toEqual(new Set(['two']));
    cluster.set([one.instance, two.instance]);
    expect(await namesSaid(client, 6)).toEqual(new Set(['one', 'two']));
  });
});
