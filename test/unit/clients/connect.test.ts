/** `connect` of `folkmoot/net`, with real sockets. */

import { once } from 'node:events';
import * as http2 from 'node:http2';
import { createConnection as connectByAddress, createServer } from 'node:net';
import type { AddressInfo, Server, Socket } from 'node:net';
import { buffer, text } from 'node:stream/consumers';
import { setImmediate as nextTurn } from 'node:timers/promises';
import * as tls from 'node:tls';
import { Worker } from 'node:worker_threads';

import { describe, expect, it, onTestFinished } from 'vitest';

import { connect } from '../../../src/clients/net/index.ts';
import type { ServiceInstance } from '../../../src/registry/api.ts';
import { certificates } from '../../support/certificates.ts';
import { FakeRegistry, instanceAt } from '../../support/fake-registry.ts';
import { freePort } from '../../support/ports.ts';
import { waitFor } from '../../support/wait-for.ts';

const ip = '127.0.0.1';

async function listen(server: Server, given: Partial<ServiceInstance> = {}) {
  const sockets: Socket[] = [];
  server.on('connection', (socket) => sockets.push(socket.on('error', () => undefined)));
  await once(server.listen(0, ip), 'listening');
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

/** An instance that answers no attempt to connect. Linux drops the attempts while the accept queue is full. */
async function vanished(): Promise<ServiceInstance> {
  const program = `
    const server = require('node:net').createServer().listen({ host: '${ip}', port: 0, backlog: 1 }, () => {
      require('node:worker_threads').parentPort.postMessage(server.address().port);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
    });`;
  const worker = new Worker(program, { eval: true, execArgv: [] });
  const [port] = (await once(worker, 'message')) as [number];
  const queued = [connectByAddress(port, ip), connectByAddress(port, ip)];
  onTestFinished(async () => {
    for (const socket of queued) socket.destroy();
    await worker.terminate();
  });
  await Promise.all(queued.map((socket) => once(socket, 'connect')));
  return instanceAt({ port, node: 'vanished' });
}

function registryOf(...instances: ServiceInstance[]) {
  const fake = new FakeRegistry();
  fake.set(instances);
  return { fake, registry: fake.asRegistry() };
}

describe('a socket to a service', () => {
  it('skips an instance that refuses, and delivers the data that was written before it connected', async () => {
    const { instance } = await echo();
    const socket = connect(registryOf(await refusing(), instance).registry, 'log');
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
      const socket = connect(fake.asRegistry(), 'log', { connectTimeoutMs });
      expect(await text(socket.end('hello'))).toBe('hello');
      expect(socket.instance).toBe(instance);
    },
  );

  it('avoids an instance that refused an earlier socket', async () => {
    const { registry } = registryOf(await refusing(), (await echo()).instance);
    const options = { attemptsMax: 1 };
    await expect(text(connect(registry, 'log', options))).rejects.toThrow('ECONNREFUSED');
    expect(await text(connect(registry, 'log', options).end('hello'))).toBe('hello');
  });

  it('fails with ERR_NO_INSTANCE, and so does a write that was waiting', async () => {
    const socket = connect(registryOf(await refusing(), await refusing()).registry, 'log');
    const written = new Promise((resolve) => socket.write('hello', resolve));
    const [error] = await once(socket, 'error');
    const failures = [{ reason: 'ECONNREFUSED' }, { reason: 'ECONNREFUSED' }];
    expect(error).toMatchObject({ code: 'ERR_NO_INSTANCE', details: { failures } });
    expect(await written).toBe(error);
  });

  it('selects by tag, and waits for an instance if asked to', async () => {
    const { fake, registry } = registryOf((await echo()).instance);
    const socket = connect(registry, 'primary.log', { waitMs: 60_000 });
    const primary = createServer((accepted) => accepted.end('primary'));
    fake.add((await listen(primary, { tags: ['primary'] })).instance);
    expect(await text(socket)).toBe('primary');
  });

  it('times out and can be destroyed while it waits for an instance', async () => {
    const { fake, registry } = registryOf();
    const socket = connect(registry, 'log', { waitMs: 60_000 }).setTimeout(1);
    await once(socket, 'timeout');
    expect(fake.watches).toBe(1);
    await once(socket.destroy(), 'close');
    await waitFor(() => fake.watches === 0);
  });

  it('keeps a timeout that was set before it connected', async () => {
    const socket = connect(registryOf((await echo()).instance).registry, 'log').setTimeout(20);
    await once(socket, 'connect');
    await once(socket, 'timeout');
    expect(socket.destroy().destroyed).toBe(true);
  });

  it('closes when the server hangs up, even if nobody reads, and reports a reset', async () => {
    const { instance, sockets } = await echo();
    const { registry } = registryOf(instance);
    const unread = connect(registry, 'log');
    await waitFor(() => !unread.connecting && sockets[0]);
    sockets[0]?.end();
    await once(unread, 'close');
    const reset = connect(registry, 'log');
    await waitFor(() => !reset.connecting && sockets[1]);
    sockets[1]?.resetAndDestroy();
    expect(await once(reset, 'error')).toMatchObject([{ code: 'ECONNRESET' }]);
  });

  it('stops reading while its reader is slow, and loses no byte', async () => {
    const sent = Buffer.alloc(20e6, 'abcdefg');
    const socket = connect(registryOf((await echo()).instance).registry, 'log').end(sent);
    await waitFor(() => socket.readableLength >= socket.readableHighWaterMark);
    expect(socket.readableLength).toBeLessThan(200_000);
    expect((await buffer(socket)).equals(sent)).toBe(true);
  });

  it("ends if it gets no answer after the instance's node has failed, but not while it is idle", async () => {
    const { instance } = await listen(createServer());
    const { fake, registry } = registryOf(instance);
    const open = () => connect(registry, 'log', { silenceMs: 10 });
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
    expect(() => connect(registryOf().registry, name as string, options)).toThrow(option);
  });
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
      const socket = connect(registry, 'log');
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
