/** The simulator replaces the globals only while a server's code can run. */

import { AsyncLocalStorage, executionAsyncResource } from 'node:async_hooks';
import { createSocket } from 'node:dgram';
import type { Socket as UdpSocket } from 'node:dgram';
import callbackDns from 'node:dns';
import dns from 'node:dns/promises';
import { once } from 'node:events';
import { connect, createServer, isIP } from 'node:net';
import tls from 'node:tls';
import { promisify } from 'node:util';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Deferred } from '../../../src/utils/deferred.ts';
import { startCluster } from '../../../src/testing/index.ts';

it('the simulator gives the test its globals back after each wait, and lets it switch fake timers', async () => {
  const before = [setTimeout, Date, Math.random];
  const cluster = await startCluster({ nodes: 2 }, () => undefined);
  expect([setTimeout, Date, Math.random]).toEqual(before);
  vi.useFakeTimers();
  try {
    await cluster.call('n1', () => new Promise((resolve) => void setTimeout(resolve, 30_000)));
  } finally {
    vi.useRealTimers();
  }
  expect([setTimeout, Date, Math.random]).toEqual(before);
});

it('the simulator keeps a server in virtual time if the test wakes it between two waits', async () => {
  const [gate, woken, rung] = [new Deferred(), new Deferred(), new Deferred()];
  const cluster = await startCluster({ nodes: 1 }, () => {
    void gate.promise.then(() => {
      setTimeout(() => rung.resolve(), 30_000);
      return woken.resolve();
    });
  });
  gate.resolve();
  await woken.promise;
  const began = cluster.now;
  await cluster.until(rung.promise);
  expect(cluster.now - began).toBe(30_000);
});

it('the simulator does not make Node.js track promises, which would slow them all down', async () => {
  using cluster = await startCluster({ nodes: 1 }, () => undefined);
  const isTracked = async () => {
    await Promise.resolve();
    return executionAsyncResource() instanceof Promise;
  };
  expect(await cluster.call('n1', isTracked)).toBe(false);
});

it.each(['setTimeout', 'setInterval', 'setImmediate'] as const)(
  'a callback of a simulated %s has its timer and its asynchronous context',
  async (name) => {
    const request = new AsyncLocalStorage<string>();
    const seen = new Deferred<unknown[]>();
    const cluster = await startCluster({ nodes: 1 }, () => undefined);
    const timer = await cluster.call('n1', () =>
      request.run('id', globalThis[name] as typeof setImmediate, function ring(this: unknown) {
        seen.resolve([this, request.getStore()]);
      }),
    );
    expect(await cluster.until(seen.promise)).toEqual([timer, 'id']);
  },
);

it('a listener of a simulated AbortSignal.timeout has the asynchronous context of its signal', async () => {
  const request = new AsyncLocalStorage<string>();
  const seen = new Deferred<string | undefined>();
  const cluster = await startCluster({ nodes: 1 }, () => undefined);
  const signal = await cluster.call('n1', () => request.run('id', () => AbortSignal.timeout(10)));
  signal.addEventListener('abort', () => seen.resolve(request.getStore()));
  expect(await cluster.until(seen.promise)).toBe('id');
});

it('an explanation that the test prints counts in virtual time', async () => {
  const cluster = await startCluster({ nodes: 2 }, () => undefined);
  cluster.crash('n2');
  await cluster.until(() => cluster.node('n1').members.get('n2')?.status === 'failed');
  const why = cluster.node('n1').why('n2');
  await cluster.run(10_000);
  expect(why.explain()).toMatch(/is failed.*\(for 10(\.0)? s\)/);
  expect(String(why)).toBe(why.explain());
  expect(why.explain((why.since ?? 0) + 3_000)).toMatch(/\(for 3(\.0)? s\)/);
});

it('both forms of a server’s lookup know the names of the servers', async () => {
  const cluster = await startCluster({ nodes: 2 }, () => undefined);
  const found = { address: cluster.node('n1').members.get('n2')?.ip, family: 4 };
  const lookUp = () =>
    Promise.all([
      dns.lookup('n2'),
      promisify(callbackDns.lookup)('n2'),
      promisify(callbackDns.lookup)('n2', { all: true }),
    ]);
  expect(await cluster.call('n1', lookUp)).toEqual([found, found, [found]]);
});

it.each<[string, 'real' | 'simulated', () => unknown]>([
  ['a look-up beside real sockets', 'real', () => callbackDns.lookup('n2', {}, () => undefined)],
  ['a connection to a real port', 'simulated', () => connect(9, 'localhost')],
])('%s asks the real DNS, and never gets a simulated address', async (_, sockets, send) => {
  const asked = new Deferred();
  const lookup = (host: string, _options: unknown, done: (...result: unknown[]) => void): void => {
    if (isIP(host) === 0) asked.resolve();
    else process.nextTick(done, null, host, 4);
  };
  // Unlike a mock, a plain function does not turn the simulated names off.
  const before = callbackDns.lookup;
  onTestFinished(() => void Reflect.set(callbackDns, 'lookup', before));
  Reflect.set(callbackDns, 'lookup', lookup);
  const cluster = await startCluster(
    { nodes: 2, sockets, realHosts: ['localhost'] },
    () => undefined,
  );
  await cluster.call('n1', () => void send());
  await expect(cluster.until(asked.promise)).resolves.toBeUndefined();
});

it('a datagram reaches a real port only if that is allowed', async () => {
  const receiver = udpSocket();
  await once(receiver, 'listening');
  const { port } = receiver.address();
  const first = once(receiver, 'message');
  for (const realHosts of [[], [`localhost:${port}`]]) {
    const cluster = await startCluster({ nodes: 1, realHosts }, () => undefined);
    await cluster.call('n1', () => udpSocket().send(`${realHosts.length}`, port, '127.0.0.1'));
  }
  expect(String((await first)[0])).toBe('1');
});

it("a test's mock of dns.lookup also gets the names of the servers", async () => {
  using lookup = vi.spyOn(callbackDns, 'lookup').mockReturnValue();
  const cluster = await startCluster({ nodes: 2 }, () => undefined);
  await cluster.call('n1', () => callbackDns.lookup('n2', () => undefined));
  expect(lookup).toHaveBeenCalledOnce();
});

it('TLS on a simulated connection is refused', async () => {
  using cluster = await startCluster({ nodes: 2 }, () => void createServer().listen(443));
  const upgrade = cluster.call('n1', () => tls.connect({ socket: connect(443, 'n2') }));
  await expect(upgrade).rejects.toThrow('Simulated servers cannot use TLS');
});

/** A socket that is bound to loopback can send nothing to another machine. */
function udpSocket(): UdpSocket {
  const socket = createSocket('udp4').bind(0, '127.0.0.1');
  onTestFinished(() => void socket.close());
  return socket.on('error', () => undefined);
}
