/** `createSocket` of `folkmoot/net`, with real sockets. */
// @module-tag long
// @module-tag io

import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import * as http2 from 'node:http2';
import { createServer } from 'node:net';
import type { AddressInfo, Server, Socket } from 'node:net';
import { buffer, text } from 'node:stream/consumers';
import { setImmediate as nextTurn } from 'node:timers/promises';
import * as tls from 'node:tls';

import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { createSocket } from '../../../../src/clients/net/index.ts';
import type { ServiceInstance } from '../../../../src/registry/api.ts';
import { certificates } from '../../../support/tls/certificates.ts';
import { FakeRegistry, instanceAt } from '../../../support/fakes/fake-registry.ts';
import { freePort } from '../../../support/machine/ports.ts';
import { slowAcceptor } from '../../../support/network/slow-acceptor.ts';
import { hasProc } from '../../../support/machine/host.ts';
import { waitFor } from '../../../support/results/wait-for.ts';

const ip = '127.0.0.1';

async function listen(server: Server, given: Partial<ServiceInstance> = {}) {
  const sockets: Socket[] = [];
  server.on('connection', (socket) => sockets.push(socket.on('error', () => undefined)));
  await once(server.listen(await freePort(ip), ip), 'listening');
  const kill = (): void => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
  onTestFinished(kill);
  const { port } = server.address() as AddressInfo;
  return { instance: instanceAt({ port, ...given }), sockets, kill };
}

const echo = () => listen(createServer({ allowHalfOpen: true }, (socket) => socket.pipe(socket)));
const refusing = async () => instanceAt({ port: await freePort(ip) });

/** An instance that answers no attempt to connect, until it is released. */
async function slow(node = 'vanished') {
  const server = await slowAcceptor();
  onTestFinished(async () => server[Symbol.asyncDispose]());
  return { ...server, instance: instanceAt({ port: server.port, node }) };
}

const vanished = async () => (await slow()).instance;

function registryOf(...instances: ServiceInstance[]) {
  const fake = new FakeRegistry();
  fake.set(instances);
  return { fake, registry: fake.asRegistry() };
}

describe('a socket to a service', () => {
  it('skips an instance that refuses, and delivers the data that was written before it connected', async () => {
    const { instance } = await echo();
    const socket = createSocket(registryOf(await refusing(), instance).registry, 'log').connect();
    expect([socket.connecting, socket.instance]).toEqual([true, undefined]);
    socket.write('one, ');
    socket.end('two');
    await once(socket, 'connect');
    expect(socket).toMatchObject({ connecting: false, instance, remotePort: instance.port });
    expect(await text(socket)).toBe('one, two');
  });

  it.skipIf(process.platform !== 'linux').each(['times out', 'gets no ack for its pings'])(
    'moves on from an attempt that %s',
    async (what) => {
      const { instance } = await echo();
      const { fake } = registryOf(await vanished(), instance);
      const isSilent = async (node: string) => {
        await nextTurn();
        return node === 'vanished' && socket.connecting;
      };
      if (what !== 'times out') fake.reachability = { quietMs: 10, isSilent };
      const connectTimeoutMs = what === 'times out' ? 100 : 600_000;
      const socket = createSocket(fake.asRegistry(), 'log', { connectTimeoutMs }).connect();
      expect(await text(socket.end('hello'))).toBe('hello');
      expect(socket.instance).toBe(instance);
    },
  );

  it('avoids an instance that refused an earlier socket', async () => {
    const { registry } = registryOf(await refusing(), (await echo()).instance);
    const options = { attemptsMax: 1 };
    await expect(text(createSocket(registry, 'log', options).connect())).rejects.toThrow(
      'ECONNREFUSED',
    );
    expect(await text(createSocket(registry, 'log', options).connect().end('hello'))).toBe('hello');
  });

  it('selects by tag, and waits for an instance if asked to', async () => {
    const { fake, registry } = registryOf((await echo()).instance);
    const socket = createSocket(registry, 'primary.log', { waitMs: 60_000 }).connect();
    const primary = createServer((accepted) => accepted.end('primary'));
    fake.add((await listen(primary, { tags: ['primary'] })).instance);
    expect(await text(socket)).toBe('primary');
  });

  it('times out and can be destroyed while it waits for an instance', async () => {
    const { fake, registry } = registryOf();
    const socket = createSocket(registry, 'log', { waitMs: 60_000 }).connect().setTimeout(1);
    await once(socket, 'timeout');
    expect(fake.watches).toBe(1);
    await once(socket.destroy(), 'close');
    await waitFor(() => fake.watches === 0);
  });

  it('keeps a timeout that was set before it connected', async () => {
    const socket = createSocket(registryOf((await echo()).instance).registry, 'log')
      .connect()
      .setTimeout(20);
    await once(socket, 'connect');
    await once(socket, 'timeout');
    expect(socket.destroy().destroyed).toBe(true);
  });

  it('closes when the server hangs up, even if nobody reads, and reports a reset', async () => {
    const { instance, sockets } = await echo();
    const { registry } = registryOf(instance);
    const unread = createSocket(registry, 'log').connect();
    await waitFor(() => !unread.connecting && sockets[0]);
    sockets[0]?.end();
    await once(unread, 'close');
    const reset = createSocket(registry, 'log').connect();
    await waitFor(() => !reset.connecting && sockets[1]);
    sockets[1]?.resetAndDestroy();
    expect(await once(reset, 'error')).toMatchObject([{ code: 'ECONNRESET' }]);
  });

  it('stops reading while its reader is slow, and loses no byte', async () => {
    const sent = Buffer.alloc(20e6, 'abcdefg');
    const socket = createSocket(registryOf((await echo()).instance).registry, 'log')
      .connect()
      .end(sent);
    await waitFor(() => socket.readableLength >= socket.readableHighWaterMark);
    expect(socket.readableLength).toBeLessThan(200_000);
    expect((await buffer(socket)).equals(sent)).toBe(true);
  });

  it("ends if it gets no answer after the instance's node has failed, but not while it is idle", async () => {
    const { instance } = await listen(createServer());
    const { fake, registry } = registryOf(instance);
    const open = () => createSocket(registry, 'log', { silenceMs: 10 }).connect();
    const [asking, idle] = [open(), open()];
    await Promise.all([once(asking, 'connect'), once(idle, 'connect')]);
    fake.set([{ ...instance, nodeStatus: 'failed' }]);
    const asks = setInterval(() => asking.write('PING'), 1);
    const errors = await once(asking, 'error').finally(() => clearInterval(asks));
    expect(errors).toMatchObject([{ code: 'ERR_INSTANCE_LOST' }]);
    expect(idle.destroyed).toBe(false);
    idle.destroy();
  });

  it.each<[unknown, object, string]>([
    ['', {}, 'name'],
    [5432, {}, 'name'],
    ['log', { waitMS: 1 }, 'waitMS'],
    ['log', { attemptsMax: 0 }, 'attemptsMax'],
    ['log', { rendezvousKey: 1 }, 'rendezvousKey'],
  ])('is refused for the name %j with the options %j', (name, options, option) => {
    expect(() => createSocket(registryOf().registry, name as string, options).connect()).toThrow(
      option,
    );
  });
});

describe('a socket that a library connects', () => {
  it('chooses its instance at connect(), and again after it has closed', async () => {
    const { fake, registry } = registryOf();
    const socket = createSocket(registry, 'log');
    await nextTurn();
    for (const { instance } of [await echo(), await echo()]) {
      fake.set([instance]);
      await new Promise<void>((resolve) => void socket.connect(5432, 'localhost', resolve));
      expect([socket.instance, socket.remotePort]).toEqual([instance, instance.port]);
      await once(socket.end().resume(), 'close');
    }
  });

  it('fails with the code of the last attempt, and lists all attempts', async () => {
    const socket = createSocket(registryOf(await refusing(), await refusing()).registry, 'log');
    const [error] = await once(socket.connect(), 'error');
    expect(error).toMatchObject({ code: 'ECONNREFUSED', details: { failures: { length: 2 } } });
  });

  it("is destroyed by another socket's failure to connect", async () => {
    const socket = createSocket(registryOf((await echo()).instance).registry, 'log').connect();
    const foreign = Object.assign(new Error('refused'), {
      syscall: 'connect',
      address: ip,
      port: 1,
    });
    socket.once('connectionAttempt', () => process.nextTick(() => socket.destroy(foreign)));
    expect(await once(socket, 'error')).toEqual([foreign]);
  });

  it('skips an instance with a host name that refuses', async () => {
    const instances = [await refusing(), (await echo()).instance];
    const { registry } = registryOf(...instances.map((one) => ({ ...one, address: 'localhost' })));
    expect(await text(createSocket(registry, 'log').connect().end('hello'))).toBe('hello');
  });
});

describe.skipIf(process.platform !== 'linux')(
  'a socket to an instance that is slow to accept',
  () => {
    it('keeps waiting by default, also after the other instance has refused', async () => {
      const server = await slow();
      const { fake } = registryOf(server.instance, await refusing());
      const isSilent = async () => (await nextTurn(), attempts < 3);
      fake.reachability = { quietMs: 10, isSilent };
      const socket = createSocket(fake.asRegistry(), 'log').connect();
      let attempts = 0;
      socket.on('connectionAttempt', () => (attempts += 1));
      await waitFor(() => attempts === 3);
      server.release();
      expect(await text(socket.end('hello'))).toBe('hello');
    });

    it('outlasts the default timeout, but not one that was set', async () => {
      const server = await slow();
      const { registry } = registryOf(server.instance);
      const patient = createSocket(registry, 'log').connect();
      const limited = createSocket(registry, 'log', { connectTimeoutMs: 3_100 }).connect();
      const [error] = await once(limited, 'error');
      expect(error).toMatchObject({ cause: { code: 'ERR_TIMEOUT' } });
      expect(patient.connecting).toBe(true);
      patient.destroy();
    });

    it("does not restart the program's timeout with each attempt", async () => {
      const instances = await Promise.all(Array.from({ length: 4 }, vanished));
      const options = { connectTimeoutMs: 200, attemptsMax: 4 };
      const socket = createSocket(registryOf(...instances).registry, 'log', options);
      await once(socket.connect().setTimeout(300), 'timeout');
      expect([socket.connecting, socket.timeout]).toEqual([true, 300]);
      socket.destroy();
    });

    it('moves on with TLS on top', async () => {
      const good = await listen(tls.createServer(certificates.server, (peer) => peer.end('hello')));
      const { registry } = registryOf(await vanished(), good.instance);
      const socket = createSocket(registry, 'log', { connectTimeoutMs: 200 }).connect();
      expect(await text(tls.connect({ socket, ca: certificates.ca }))).toBe('hello');
    });
  },
);

describe('TLS on top of a socket to a service', () => {
  async function secured(onPeer: (peer: tls.TLSSocket) => void) {
    const server = await listen(tls.createServer(certificates.server, onPeer));
    const { fake, registry } = registryOf(server.instance);
    const socket = tls.connect({
      socket: createSocket(registry, 'log', { silenceMs: 10 }).connect(),
      ca: certificates.ca,
    });
    const errors: unknown[] = [];
    socket.on('error', ({ code }: NodeJS.ErrnoException) => errors.push(code));
    const closed = new Promise((resolve) => void socket.on('close', resolve));
    await once(socket, 'secureConnect');
    return { ...server, fake, socket, errors, closed };
  }

  it('reports one error if the server dies during a write', async () => {
    const { socket, sockets, errors, closed } = await secured((peer) => {
      peer.once('data', () => sockets[0]?.resetAndDestroy());
    });
    socket.write(Buffer.alloc(16e6));
    await closed;
    expect([errors.length, sockets.length]).toEqual([1, 1]);
  });

  it('stays open when the instance is lost, unless a write has followed the last answer', async () => {
    const answer = (peer: tls.TLSSocket) =>
      peer.on('data', (data) => String(data) === 'PING' && peer.write('PONG'));
    const [idle, asking] = [await secured(answer), await secured(answer)];
    for (const { socket, fake, instance } of [idle, asking]) {
      socket.write('PING');
      await once(socket, 'data');
      fake.set([{ ...instance, nodeStatus: 'failed' }]);
    }
    asking.socket.write('WAIT');
    await asking.closed;
    expect([idle.errors, asking.errors]).toEqual([[], ['ERR_INSTANCE_LOST']]);
    idle.socket.destroy();
  });

  it('reports one error if the instance is lost during a write', async () => {
    const { socket, fake, instance, errors, closed } = await secured((peer) => peer.pause());
    socket.write(Buffer.alloc(16e6));
    fake.set([{ ...instance, nodeStatus: 'failed' }]);
    await closed;
    await nextTurn();
    expect(errors).toEqual(['ERR_INSTANCE_LOST']);
  });

  it.skipIf(!hasProc)('passes setKeepAlive and unref to the connection', async () => {
    const { socket } = await secured((peer) => peer.resume());
    const countHandles = () =>
      process.getActiveResourcesInfo().filter((kind) => kind === 'TCPSocketWrap').length;
    const before = countHandles();
    socket.setKeepAlive(true, 30_000).unref();
    expect(countHandles()).toBe(before - 1);
    const hex = (port = 0) => port.toString(16).toUpperCase().padStart(4, '0');
    // In this table, the timer 02 of an established connection is the keep-alive timer.
    const line = new RegExp(`:${hex(socket.localPort)} \\w+:${hex(socket.remotePort)} 01 \\S+ 02:`);
    await waitFor(() => line.test(readFileSync('/proc/net/tcp', 'utf8')));
    socket.destroy();
  });
});

it('a socket to a service hands short writes to the kernel at once, so that destroy() loses none', async () => {
  const { instance, sockets } = await listen(createServer());
  const socket = createSocket(registryOf(instance).registry, 'log').connect();
  await once(socket, 'connect');
  for (const word of ['one ', 'two ', 'three']) socket.write(word);
  socket.destroy();
  expect(await text(await waitFor(() => sockets[0]))).toBe('one two three');
});

it('a socket to a service does not add up its queued writes at each read', async () => {
  const { instance, sockets } = await listen(createServer());
  const socket = createSocket(registryOf(instance).registry, 'log').connect();
  await once(socket, 'connect');
  const peer = await waitFor(() => sockets[0]);
  socket.cork();
  socket.write('queued');
  const bytesWritten = vi.spyOn(socket, 'bytesWritten', 'get');
  for (let count = 0; count < 200; count += 1) {
    peer.write('+');
    await once(socket, 'data');
  }
  // A timer reads it four times a second.
  expect(bytesWritten.mock.calls.length).toBeLessThan(100);
  socket.destroy();
});

it("a socket to a service lets node:http2 turn Nagle's algorithm off", async () => {
  const { instance } = await listen(http2.createServer((_, response) => response.end('hello')));
  const socket = createSocket(registryOf(instance).registry, 'log').connect();
  const setNoDelay = vi.spyOn(socket, 'setNoDelay');
  const session = http2.connect('http://log.service.folkmoot', { createConnection: () => socket });
  expect(await text(session.request())).toBe('hello');
  expect(setNoDelay).toHaveBeenCalledWith();
  session.destroy();
});

it.each(['http', 'https'])(
  'node:http2 finds a service again after it has moved (%s)',
  async (scheme) => {
    const start = (name: string) => {
      const answer = (_: unknown, response: http2.Http2ServerResponse) => response.end(name);
      const isTls = scheme === 'https';
      return listen(
        isTls ? http2.createSecureServer(certificates.server, answer) : http2.createServer(answer),
      );
    };
    const first = await start('first');
    const { fake, registry } = registryOf(first.instance);
    const secure = { ca: certificates.ca, servername: 'localhost', ALPNProtocols: ['h2'] };
    const createConnection = () => {
      const socket = createSocket(registry, 'log').connect();
      return scheme === 'http' ? socket : tls.connect({ socket, ...secure });
    };
    const open = () => http2.connect(`${scheme}://log.service.folkmoot`, { createConnection });

    const session = open().on('error', () => undefined);
    expect(await text(session.request())).toBe('first');
    fake.add((await start('second')).instance);
    first.kill();
    await waitFor(() => session.destroyed);
    const next = open();
    expect(await text(next.request())).toBe('second');
    next.destroy();

    fake.set([]);
    expect(await once(open(), 'error')).toMatchObject([{ code: 'ERR_NO_INSTANCE' }]);
  },
);
