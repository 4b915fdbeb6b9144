/** A server notices a silent peer as a real process on Linux does: by keep-alive probes, and by the timeouts of `fetch`. */

import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { connect, createServer } from 'node:net';
import type { ServerOpts, Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';

import { startCluster } from '../../../src/testing/index.ts';

describe('keep-alive', () => {
  /** Connects n1 to n2. `errors` gets the errors of both ends, with the seconds since then. */
  async function connected(open: () => Socket, options: ServerOpts = {}) {
    const errors: string[] = [];
    let began = 0;
    const watch = (name: string, socket: Socket): Socket =>
      socket.resume().on('error', ({ code }: NodeJS.ErrnoException) => {
        errors.push(`${name} ${code} ${Math.round((cluster.now - began) / 1_000)}`);
      });
    const cluster = await startCluster({ nodes: 2 }, () => {
      createServer(options, (socket) => watch('server', socket)).listen(7);
    });
    const socket = await cluster.call('n1', () => watch('client', open()));
    await cluster.until(once(socket, 'connect'));
    began = cluster.now;
    return { cluster, errors, socket };
  }

  const probing = (): Socket => connect(7, 'n2').setKeepAlive(true, 5_000);

  it.each<[string, () => Socket]>([
    ['setKeepAlive', probing],
    [
      'the options of connect',
      () => connect({ port: 7, host: 'n2', keepAlive: true, keepAliveInitialDelay: 5_000 }),
    ],
  ])('with %s, a client finds a machine without power after ten probes', async (_, open) => {
    const { cluster, errors } = await connected(open);
    cluster.crash('n2', { host: true });
    await cluster.run(60_000);
    expect(errors).toEqual(['client ETIMEDOUT 15']);
  });

  it('with the options of createServer, a server finds a client that is cut off', async () => {
    const options = { keepAlive: true, keepAliveInitialDelay: 2_000 };
    const { cluster, errors } = await connected(() => connect(7, 'n2'), options);
    cluster.faults.isolate(['n1']);
    await cluster.run(60_000);
    expect(errors).toEqual(['server ETIMEDOUT 12']);
  });

  it('the silence counts from the last data', async () => {
    const { cluster, errors, socket } = await connected(probing);
    await cluster.run(3_000);
    await cluster.call('n1', () => socket.write('data'));
    await cluster.run(10);
    cluster.faults.isolate(['n1']);
    await cluster.run(60_000);
    expect(errors).toEqual(['client ETIMEDOUT 18']);
  });

  it('a connection survives short cuts and a paused peer', async () => {
    const { cluster, errors } = await connected(probing);
    for (let cut = 0; cut < 3; cut += 1) {
      cluster.faults.isolate(['n1']);
      await cluster.run(9_000);
      cluster.faults.heal();
      await cluster.run(2_000);
    }
    cluster.faults.pause('n2');
    await cluster.run(60_000);
    expect(errors).toEqual([]);
  });

  it.each<[string, (socket: Socket) => unknown]>([
    ['turned off', (socket) => socket.setKeepAlive(false)],
    ['without a delay, which means two hours', (socket) => socket.setKeepAlive(true)],
    ['while data is retransmitted', (socket) => socket.write('data')],
  ])('no probe is sent if it is %s', async (_, change) => {
    const { cluster, errors, socket } = await connected(probing);
    cluster.faults.isolate(['n1']);
    await cluster.call('n1', () => change(socket));
    await cluster.run(60_000);
    expect(errors).toEqual([]);
  });

  it('a probe is answered with a reset if the peer has given up', async () => {
    const options = { keepAlive: true, keepAliveInitialDelay: 30_000 };
    const { cluster, errors } = await connected(probing, options);
    cluster.faults.isolate(['n1']);
    await cluster.run(29_000);
    cluster.faults.heal();
    await cluster.run(10_000);
    expect(errors).toEqual(['client ETIMEDOUT 15', 'server ECONNRESET 30']);
  });
});

describe('fetch', () => {
  const start = () =>
    startCluster({ nodes: 2 }, () => {
      const server = createHttpServer((request, response) => {
        if (request.url === '/stall') response.write('a');
        if (request.url === '/large') response.end(Buffer.alloc(2_000_000));
        if (request.url === '/close') request.socket.end();
        if (request.url === '/break') response.write('a', () => request.socket.end());
        if (request.url === '/reset') request.socket.resetAndDestroy();
        if (request.url === '/upload') request.resume().on('end', () => response.end());
        if (request.url === '/drip') {
          response.write('a');
          setTimeout(() => response.write('b'), 200_000);
          setTimeout(() => response.end('c'), 400_000);
        }
      });
      server.listen(80);
    });

  /** Returns the length of the body or the code of the error, and the seconds until then. */
  async function outcomeOf(
    cluster: Awaited<ReturnType<typeof start>>,
    call: () => Promise<Response>,
  ): Promise<string> {
    const began = cluster.now;
    const { ended } = await cluster.call('n1', () => ({
      ended: call()
        .then(async (response) => (await response.text()).length)
        .catch(({ cause }: Error) => (cause as NodeJS.ErrnoException).code),
    }));
    const outcome = await cluster.until(ended, { withinMs: 500_000 });
    return `${outcome} ${Math.round((cluster.now - began) / 1_000)}`;
  }

  it('gives a connection up after 10 s', async () => {
    using cluster = await start();
    cluster.crash('n2', { host: true });
    expect(await outcomeOf(cluster, () => fetch('http://n2/'))).toBe('UND_ERR_CONNECT_TIMEOUT 10');
  });

  it('finds a machine that has lost its power after 70 s', async () => {
    using cluster = await start();
    const outcome = outcomeOf(cluster, () => fetch('http://n2/never'));
    await cluster.run(100);
    cluster.crash('n2', { host: true });
    expect(await outcome).toBe('ETIMEDOUT 70');
  });

  it.each([
    ['/never', 'UND_ERR_HEADERS_TIMEOUT 300'],
    ['/stall', 'UND_ERR_BODY_TIMEOUT 300'],
    ['/drip', '3 400'],
    ['/close', 'UND_ERR_SOCKET 0'],
    ['/break', 'UND_ERR_SOCKET 0'],
    ['/reset', 'ECONNRESET 0'],
  ])('of %s ends with %s', async (path, expected) => {
    using cluster = await start();
    expect(await outcomeOf(cluster, () => fetch(`http://n2${path}`))).toBe(expected);
  });

  it('does not count the time that the caller takes to send or to read', async () => {
    using cluster = await start();
    async function* body(): AsyncGenerator<Buffer> {
      yield Buffer.from('a');
      await sleep(400_000);
    }
    const init = { method: 'PUT', body: body(), duplex: 'half' } as RequestInit;
    expect(await outcomeOf(cluster, () => fetch('http://n2/upload', init))).toBe('0 400');
    const readLate = async (): Promise<Response> => sleep(400_000, await fetch('http://n2/large'));
    expect(await outcomeOf(cluster, readLate)).toBe('2000000 400');
  });
});
