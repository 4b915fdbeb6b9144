/** A server reaches nothing outside the simulation, unless `realHosts` names it. All targets here are on loopback. */

import { createSocket } from 'node:dgram';
import dns from 'node:dns';
import { once } from 'node:events';
import { createServer, get } from 'node:http';
import { BlockList, connect } from 'node:net';
import type { AddressInfo, LookupFunction, Socket } from 'node:net';
import os from 'node:os';
import { promisify } from 'node:util';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';

import { startCluster } from '../../../src/testing/index.ts';

const host = '127.0.0.1';

const codeOf = (error: NodeJS.ErrnoException): unknown =>
  error.code ?? (error.cause as NodeJS.ErrnoException).code;

beforeEach(() => {
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  return () => warn.mockRestore();
});

/** Starts an HTTP server of the test, which counts what it gets. */
async function realServer() {
  const counts = { connections: 0, requests: 0 };
  const server = createServer((_request, response) => response.end(`${(counts.requests += 1)}`));
  server.on('connection', () => (counts.connections += 1));
  onTestFinished(() => server.close().closeAllConnections());
  await once(server.listen(0, host), 'listening');
  return { counts, port: (server.address() as AddressInfo).port };
}

class Target {
  readonly #port: number;
  constructor(port: number) {
    this.#port = port;
  }
  get port(): number {
    return this.#port;
  }
  get host(): string {
    return host;
  }
}

const connected = async (socket: Socket) => (await once(socket, 'connect'), socket.destroy());

describe.each<[string, (port: number) => Promise<unknown>]>([
  ['connect', (port) => connected(connect(port, host))],
  ['connect with a port in a string', (port) => connected(connect(`${port}` as never, host))],
  ['connect with inherited options', (port) => connected(connect(new Target(port)))],
  ['http.get', (port) => once(get({ host, port, agent: false }), 'response')],
  ['fetch', (port) => fetch(`http://${host}:${port}/`)],
])('%s', (_, call) => {
  it('does not reach a real port, also if another port is allowed', async () => {
    const { counts, port } = await realServer();
    using cluster = await startCluster({ nodes: 1, realHosts: [`${host}:${port - 1}`] }, () => {});
    expect(await cluster.call('n1', () => call(port).catch(codeOf))).toBe('ECONNREFUSED');
    expect(counts.connections).toBe(0);
  });

  it('reaches a real port that is allowed', async () => {
    const { counts, port } = await realServer();
    using cluster = await startCluster({ nodes: 1, realHosts: [`localhost:${port}`] }, () => {});
    await (
      await cluster.call('n1', () => ({ called: call(port) }))
    ).called;
    await vi.waitUntil(() => counts.connections > 0);
    expect(counts.connections).toBe(1);
  });
});

it('fetch does not use a connection that the test has opened, with or without TLS', async () => {
  const { counts, port } = await realServer();
  await (await fetch(`http://${host}:${port}/`)).text();
  const key = Symbol.for('undici.globalDispatcher.1');
  using dispatch = vi.spyOn(Reflect.get(globalThis, key) as { dispatch(): void }, 'dispatch');
  using cluster = await startCluster({ nodes: 1 }, () => undefined);
  for (const scheme of ['http', 'https']) {
    const called = cluster.call('n1', () => fetch(`${scheme}://${host}:${port}/`).catch(codeOf));
    expect(await called).toBe('ECONNREFUSED');
  }
  expect(dispatch).not.toHaveBeenCalled();
  expect(counts).toEqual({ connections: 1, requests: 1 });
});

it('a refused connection first meets the checks of its options', async () => {
  const { port } = await realServer();
  using cluster = await startCluster({ nodes: 1 }, () => undefined);
  const withHints = cluster.call('n1', () => connect({ port, hints: 12_345 }));
  await expect(withHints).rejects.toMatchObject({ code: 'ERR_INVALID_ARG_VALUE' });
  const blockList = new BlockList();
  blockList.addAddress(host);
  const lookup: LookupFunction = (_name, _options, answer) => answer(null, host, 4);
  const blocked = () => connected(connect({ port, lookup, blockList }));
  await expect(cluster.call('n1', blocked)).rejects.toMatchObject({ code: 'ERR_IP_BLOCKED' });
});

it('the callback of a lost datagram gets its size', async () => {
  const socket = createSocket('udp4');
  onTestFinished(() => void socket.close());
  await once(socket.bind(0, host), 'listening');
  using cluster = await startCluster({ nodes: 1 }, () => undefined);
  const send = (...args: unknown[]) =>
    new Promise((resolve) => {
      const done = (_error: unknown, size: number): void => resolve(size);
      (socket as { send(...all: unknown[]): void }).send(
        ...args,
        socket.address().port,
        host,
        done,
      );
    });
  const sizes = () => Promise.all([send('wörd'), send(['a', 'bc']), send('abcd', 1, 2)]);
  expect(await cluster.call('n1', sizes)).toEqual([5, 3, 2]);
});

describe('DNS', () => {
  const nameServer = createSocket('udp4');
  const serversBefore = dns.getServers();
  let address = '';
  let queries = 0;

  // It answers each query with REFUSED.
  beforeAll(async () => {
    nameServer.on('message', (query, from) => {
      queries += 1;
      query.writeUInt16BE(0x8185, 2);
      nameServer.send(query, from.port, from.address);
    });
    await once(nameServer.bind(0, host), 'listening');
    address = `${host}:${nameServer.address().port}`;
    dns.setServers([address]);
    dns.promises.setServers([address]);
  });
  beforeEach(() => void (queries = 0));
  afterAll(() => {
    dns.setServers(serversBefore);
    nameServer.close();
  });

  function ownResolver(): dns.promises.Resolver {
    const resolver = new dns.promises.Resolver();
    resolver.setServers([address]);
    return resolver;
  }

  it('no query leaves the simulation', async () => {
    const stored = dns.promises.resolveTxt;
    using cluster = await startCluster({ nodes: 1 }, () => undefined);
    const ask = () => [
      dns.promises.resolve4('db.test'),
      dns.promises.resolve('db.test', 'MX'),
      promisify(dns.resolveSrv)('_db._tcp.db.test'),
      ownResolver().resolve6('db.test'),
      stored('db.test'),
      dns.promises.reverse('192.0.2.1'),
    ];
    const codes = await cluster.call('n1', () =>
      Promise.all(ask().map((asked) => asked.catch(codeOf))),
    );
    expect(codes).toEqual(Array.from({ length: 6 }, () => 'ENOTFOUND'));
    expect(queries).toBe(0);
  });

  it.each(['name', 'DNS server'])('a query leaves if realHosts has its %s', async (what) => {
    const realHosts = [what === 'name' ? 'db.test:5432' : address];
    using cluster = await startCluster({ nodes: 1, realHosts }, () => undefined);
    const { code } = await cluster.call('n1', () => ({
      code: ownResolver().resolve4('db.test').catch(codeOf),
    }));
    expect(await code).toBe('EREFUSED');
    expect(queries).toBeGreaterThan(0);
  });

  it.each([
    ['lookup', 'db.test'],
    ['lookupService', '192.0.2.1'],
  ])('%s asks the system only for what realHosts has', async (method, target) => {
    // Unlike a mock, a plain function does not turn the simulated names off.
    const before: unknown = Reflect.get(dns.promises, method);
    onTestFinished(() => void Reflect.set(dns.promises, method, before));
    Reflect.set(dns.promises, method, () => Promise.resolve('from the system'));
    const ask = () =>
      (Reflect.get(dns.promises, method) as typeof dns.promises.lookupService)(target, 0);
    const answers: unknown[] = [];
    for (const realHosts of [[], [target]]) {
      using cluster = await startCluster({ nodes: 1, realHosts }, () => undefined);
      answers.push(await cluster.call('n1', () => ask().catch(codeOf)));
    }
    expect(answers).toEqual(['ENOTFOUND', 'from the system']);
  });

  it("os.hostname is the server's name, and resolves in both directions", async () => {
    using cluster = await startCluster({ nodes: ['a', 'b'] }, () => os.hostname());
    expect([...cluster.apps.values()]).toEqual(['a', 'b']);
    const ip = cluster.node('a').members.get('b')?.ip ?? '';
    const found = await cluster.call('b', (name) =>
      Promise.all([
        dns.promises.lookup(name),
        dns.promises.resolve4(`${name.toUpperCase()}.`),
        promisify(dns.resolve4)(name, { ttl: true }),
        dns.promises.resolveAny(name),
        dns.promises.resolve6(name).catch(codeOf),
        dns.promises.resolve6('localhost'),
        dns.promises.reverse(ip),
        dns.promises.lookupService(ip, 7000),
        promisify(dns.lookupService)(ip, 7000),
      ]),
    );
    expect(found).toEqual([
      { address: ip, family: 4 },
      [ip],
      [{ address: ip, ttl: 0 }],
      [{ address: ip, ttl: 0, type: 'A' }],
      'ENODATA',
      ['::1'],
      ['b'],
      { hostname: 'b', service: '7000' },
      { hostname: 'b', service: '7000' },
    ]);
    expect(queries).toBe(0);
  });
});

it('os.hostname stays real beside real sockets, and a mock of it decides', async () => {
  using real = await startCluster({ nodes: 1, sockets: 'real' }, () => os.hostname());
  expect(real.apps.get('n1')).toBe(os.hostname());
  using _ = vi.spyOn(os, 'hostname').mockReturnValue('mocked');
  using mocked = await startCluster({ nodes: 1 }, () => os.hostname());
  expect(mocked.apps.get('n1')).toBe('mocked');
});

it('realHosts must be a list of strings', async () => {
  const options = { nodes: 1, realHosts: 'localhost' as never };
  await expect(startCluster(options, () => undefined)).rejects.toThrow(/realHosts/);
});

describe('a replaced fetch', () => {
  it('gets the arguments of a call to the outside unchanged, if it is a mock', async () => {
    const url = `http://${host}:${(await realServer()).port}/`;
    using mock = vi.spyOn(globalThis, 'fetch').mockResolvedValue(new Response());
    using cluster = await startCluster({ nodes: 1 }, () => undefined);
    await cluster.call('n1', () => Promise.all([fetch(url), fetch(url, { method: 'POST' })]));
    expect(mock.mock.calls).toEqual([[url], [url, { method: 'POST' }]]);
  });

  it('reaches simulated servers and no real one, if it is a spy', async () => {
    const { counts, port } = await realServer();
    using _ = vi.spyOn(globalThis, 'fetch');
    using cluster = await startCluster({ nodes: 2 }, () => {
      createServer((_request, response) => response.end()).listen(80);
    });
    expect((await cluster.call('n1', () => fetch('http://n2/'))).status).toBe(200);
    const called = cluster.call('n1', () => fetch(`http://${host}:${port}/`).catch(codeOf));
    expect([await called, counts.connections]).toEqual(['ECONNREFUSED', 0]);
  });

  it('does not use a connection of the test, if it is a plain wrapper', async () => {
    const { counts, port } = await realServer();
    const real = fetch;
    onTestFinished(() => void (globalThis.fetch = real));
    globalThis.fetch = (input, init) => real(input, { ...init });
    await (await fetch(`http://${host}:${port}/`)).text();
    using cluster = await startCluster({ nodes: 1 }, () => undefined);
    const called = cluster.call('n1', () => fetch(`http://${host}:${port}/`).catch(codeOf));
    expect([await called, counts.requests]).toEqual(['ECONNREFUSED', 1]);
  });
});

it.each(['0.0.0.0', '[::]'])('a server reaches its own port at %s', async (address) => {
  using cluster = await startCluster({ nodes: 2 }, ({ name }) => {
    createServer((_request, response) => response.end(name)).listen(80);
  });
  const ask = async () => (await fetch(`http://${address}/`)).text();
  expect(await cluster.call('n2', ask)).toBe('n2');
});
