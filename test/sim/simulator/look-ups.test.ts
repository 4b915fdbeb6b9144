/** However a server finds the address of another one, the connection is simulated. */

import dns from 'node:dns';
import { once } from 'node:events';
import { connect, createServer, isIP, Socket } from 'node:net';
import type { AddressInfo, LookupFunction, TcpNetConnectOpts } from 'node:net';
import { text } from 'node:stream/consumers';
import { connect as connectByTls } from 'node:tls';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';

import { startCluster } from '../../../src/testing/index.ts';

const realConnect = Reflect.get(Socket.prototype, 'connect');

// If the simulator lets a connection through, it must not leave this machine.
beforeEach(() => {
  vi.spyOn(Socket.prototype, 'connect').mockImplementation(function (this: Socket, ...args) {
    this.on('connectionAttempt', (ip) => {
      if (ip !== '127.0.0.1') throw new Error(`a real connection to ${ip}`);
    });
    return Reflect.apply(realConnect, this, args);
  });
});
afterEach(() => void vi.restoreAllMocks());

/** Each server answers on port 7 with its name and what it has received. */
const start = () =>
  startCluster({ nodes: 3 }, (node) =>
    createServer({ allowHalfOpen: true }, (socket) => {
      socket.write(`${node.name} `);
      socket.pipe(socket);
    }).listen(7),
  );

const ask = (options: Partial<TcpNetConnectOpts>): Promise<string> =>
  text(connect({ host: 'db.test', port: 7, ...options }).end('hello'));

/** Gives these addresses, or the first one if the caller does not want all. */
const atOnce =
  (...ips: string[]): LookupFunction =>
  (_host, { all }, answer) => {
    const found = ips.map((address) => ({ address, family: isIP(address) }));
    if (all === true) answer(null, found);
    else answer(null, found[0]!.address, found[0]!.family);
  };

const later =
  (lookup: LookupFunction): LookupFunction =>
  (...args) =>
    void setTimeout(lookup, 50, ...args);

const failing: LookupFunction = (_host, _options, answer) => answer(new Error('no such name'), []);

it.each<[string, LookupFunction]>([
  ['answers at once', atOnce('10.0.0.2')],
  ['answers later', later(atOnce('10.0.0.2'))],
  ['ignores the option all', later((_host, _options, answer) => answer(null, '10.0.0.2', 4))],
  ['gives another address first', later(atOnce('::2', '10.0.0.2', '10.0.0.3'))],
  ['gives an IPv4-mapped address', atOnce('::ffff:10.0.0.2')],
])('a lookup that %s leads to a simulated server, and is called once', async (_, given) => {
  const cluster = await start();
  for (const autoSelectFamily of [true, false]) {
    const lookup = vi.fn<LookupFunction>(given);
    expect(await cluster.call('n1', () => ask({ lookup, autoSelectFamily }))).toBe('n2 hello');
    expect(lookup).toHaveBeenCalledOnce();
  }
});

it("a name that the system resolves to a server's address leads to that server", async () => {
  vi.spyOn(dns, 'lookup').mockImplementation(later(atOnce('10.0.0.2')) as typeof dns.lookup);
  const cluster = await start();
  expect(await cluster.call('n1', () => ask({}))).toBe('n2 hello');
});

it('each spelling of an address leads to its server', async () => {
  const cluster = await start();
  cluster.crash('n3');
  cluster.restart('n3', { ip: 'fd00::a' });
  await cluster.run(1_000);
  const answers = await cluster.call('n1', () => ask({ host: '::ffff:a00:2' }));
  expect(answers).toBe('n2 hello');
  expect(await cluster.call('n3', () => ask({ host: 'FD00:0::A' }))).toBe('n3 hello');
});

it("only a lookup that answers at once can redirect a server's name", async () => {
  const cluster = await start();
  const via = (lookup: LookupFunction) => cluster.call('n1', () => ask({ host: 'n3', lookup }));
  expect(await via(atOnce('10.0.0.2'))).toBe('n2 hello');
  expect(await via(later(failing))).toBe('n3 hello');
  // A cache answers at once with the failure of the real DNS, and a table with nothing.
  const missing: LookupFunction = (_host, _options, answer) => answer(null, undefined as never);
  for (const lookup of [failing, atOnce(), missing]) expect(await via(lookup)).toBe('n3 hello');
});

it('the error of a lookup reaches the socket, and TLS is refused after a lookup too', async () => {
  const cluster = await start();
  const failed = cluster.call('n1', () => ask({ lookup: later(failing) }));
  await expect(failed).rejects.toThrow('no such name');
  for (const lookup of [atOnce('10.0.0.2'), later(atOnce('10.0.0.2'))]) {
    const secure = () => once(connectByTls({ host: 'db.test', port: 7, lookup }), 'secureConnect');
    await expect(cluster.call('n1', secure)).rejects.toThrow('cannot use TLS');
  }
});

it('a socket that is destroyed during its lookup does not connect', async () => {
  const cluster = await start();
  const accepted = vi.fn<() => void>();
  cluster.apps.get('n2')?.on('connection', accepted);
  const lookup = later(atOnce('10.0.0.2'));
  await cluster.call('n1', () => void connect({ host: 'db.test', port: 7, lookup }).destroy());
  await cluster.run(1_000);
  expect(accepted).not.toHaveBeenCalled();
});

it.each([true, false])(
  'a lookup can lead to a real server of the test; with autoSelectFamily: %s',
  async (autoSelectFamily) => {
    const server = createServer((socket) => socket.pipe(socket)).listen(0, '127.0.0.1');
    onTestFinished(() => void server.close());
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const cluster = await startCluster({ nodes: 1, realHosts: [`localhost:${port}`] }, () => ({
      answer: ask({ port, lookup: atOnce('127.0.0.1'), autoSelectFamily }),
    }));
    expect(await cluster.apps.get('n1')?.answer).toBe('hello');
  },
);
