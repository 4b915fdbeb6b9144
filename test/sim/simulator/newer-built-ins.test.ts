/** Temporal, `debounce`, `throttle`, `BoundSocket` and the proxy of the global agent in a simulated server. */

import { EventEmitter, once } from 'node:events';
import http from 'node:http';
import net, { BoundSocket } from 'node:net';
import util from 'node:util';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { RegistryAgent } from '../../../src/clients/http/index.ts';
import { createRegistry } from '../../../src/registry/index.ts';
import type { Registry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';

// The types of Node.js lack these.
const Temporal = Reflect.get(globalThis, 'Temporal');
const throttleNow = () => Reflect.get(util, 'throttle');
const stored = { throttle: throttleNow(), debounce: Reflect.get(util, 'debounce'), BoundSocket };

const start = (nodes = 1) => startCluster({ nodes }, () => undefined);

describe('Temporal.Now', () => {
  it("follows the server's own clock in each of its forms", async () => {
    using cluster = await start();
    await cluster.run(3 * 3_600_000);
    await cluster.call('n1', () => {
      const { Now } = Temporal;
      expect(Now.instant().epochMilliseconds).toBe(Date.now());
      for (const zone of [undefined, 'Pacific/Kiritimati']) {
        const zoned = Now.instant().toZonedDateTimeISO(zone ?? Now.timeZoneId());
        expect(`${Now.zonedDateTimeISO(zone)}`).toBe(`${zoned}`);
        expect(`${Now.plainDateTimeISO(zone)}`).toBe(`${zoned.toPlainDateTime()}`);
        expect(`${Now.plainDateISO(zone)}`).toBe(`${zoned.toPlainDate()}`);
        expect(`${Now.plainTimeISO(zone)}`).toBe(`${zoned.toPlainTime()}`);
      }
      expect(() => Now.plainDateISO('Nowhere')).toThrow(RangeError);
    });
  });

  it('stays real for the test', async () => {
    using cluster = await start();
    const before = Date.now();
    await cluster.until(() => Temporal.Now.instant().epochMilliseconds >= before, { withinMs: 1 });
    expect(Temporal.Now.instant().epochMilliseconds).toBeLessThanOrEqual(Date.now() + 1);
  });

  it('may be missing', async () => {
    vi.stubGlobal('Temporal', undefined);
    onTestFinished(() => void vi.unstubAllGlobals());
    using cluster = await start();
    expect(await cluster.call('n1', () => Reflect.get(globalThis, 'Temporal'))).toBeUndefined();
  });
});

describe('debounce', () => {
  it('waits in virtual time after the last call, also as a listener', async () => {
    using cluster = await start();
    const saved: number[] = [];
    await cluster.call('n1', () => {
      const began = Date.now();
      const save = stored.debounce(() => saved.push(Date.now() - began), 30_000);
      const store = new EventEmitter().on('change', save);
      for (const ms of [1_000, 20_000, 70_000]) setTimeout(() => store.emit('change'), ms);
    });
    await cluster.run(200_000);
    expect(saved).toEqual([50_000, 100_000]);
  });

  it('does not fire after a cancel or a crash', async () => {
    using cluster = await start(2);
    const save = vi.fn<() => void>();
    await cluster.call('n1', () => void stored.debounce(save, 1_000)());
    await cluster.call('n2', () => {
      const debounced = stored.debounce(save, 1_000);
      debounced().catch(() => undefined);
      debounced.cancel();
    });
    cluster.crash('n1');
    await cluster.run(5_000);
    expect(save).not.toHaveBeenCalled();
  });
});

describe('throttle', () => {
  async function sentBy(throttle: (send: () => unknown) => () => unknown): Promise<number> {
    using cluster = await start();
    let sent = 0;
    await cluster.call('n1', () => {
      const send = throttle(() => new Promise((done) => void setTimeout(done, 90_000, sent++)));
      for (const ms of [1, 60_000, 120_000]) setTimeout(() => void send(), ms);
    });
    await cluster.run(600_000);
    return sent;
  }

  it.each<[string, Parameters<typeof sentBy>[0]]>([
    ['delays a call', (send) => throttleNow()(send, 2, 60_000)],
    ['drops a call', (send) => throttleNow()(send, 2, 60_000, { overflow: 'drop' })],
    ['was stored, and delays a call', (send) => stored.throttle(send, 2, 60_000)],
  ])('fails the run if it %s', async (_, throttle) => {
    await expect(sentBy(throttle)).rejects.toThrow('throttle of node:util has reached its limit');
  });

  it.each([
    [{}, 3],
    [{ concurrency: 1 }, 3],
    [{ concurrency: 1, overflow: 'drop' }, 2],
  ])('works below its rate with %j', async (options, sent) => {
    expect(await sentBy((send) => throttleNow()(send, 3, 60_000, options))).toBe(sent);
  });
});

describe('a BoundSocket', () => {
  const hello = () => net.createServer((peer) => peer.end('hello'));
  const heard = async (socket: net.Socket) => (await socket.toArray()).join();

  it('has a port of its own server, which refuses connections until it listens', async () => {
    using cluster = await startCluster(
      { nodes: 2 },
      (node) => new BoundSocket({ host: node.address.ip, port: 80 }),
    );
    const ask = () => cluster.call('n1', () => heard(net.connect(80, 'n2')));
    await expect(ask()).rejects.toMatchObject({ code: 'ECONNREFUSED' });
    await cluster.call('n2', async (bound) => {
      expect(bound).toBeInstanceOf(BoundSocket);
      await new Promise<void>((done) => void hello().listen(bound, done));
      expect(() => new BoundSocket({ port: 80 })).toThrow('bind EADDRINUSE');
    });
    expect(await ask()).toBe('hello');
  });

  it('gets the same free port in each run', async () => {
    const portOfRun = async () => {
      using cluster = await startCluster({ nodes: 1 }, () => new BoundSocket().address());
      return cluster.apps.get('n1');
    };
    expect(await portOfRun()).toEqual(await portOfRun());
  });

  it('of a stored class gives its real port back when the server listens', async () => {
    using cluster = await start();
    const port = await cluster.call('n1', async () => {
      const bound = new stored.BoundSocket({ host: '127.0.0.1' });
      const { port: taken } = bound.address();
      await once(hello().listen({ handle: bound }), 'listening');
      expect(await heard(net.connect(taken, '127.0.0.1'))).toBe('hello');
      return taken;
    });
    await expect(heard(net.connect(port, '127.0.0.1'))).rejects.toThrow('ECONNREFUSED');
  });
});

it.each([
  ['the global agent', () => undefined],
  ['a RegistryAgent', (registry: Registry) => new RegistryAgent(registry)],
])(
  "the proxy of the test's global agent changes no request between servers by %s",
  async (_, agentOf) => {
    const { globalAgent } = http;
    onTestFinished(() => void (http.globalAgent = globalAgent));
    http.globalAgent = new http.Agent({
      proxyEnv: { HTTP_PROXY: 'http://user:secret@127.0.0.1:9' },
    });
    const seen: unknown[] = [];
    using cluster = await startCluster({ nodes: 2 }, async (node) => {
      const server = http.createServer(({ url, headers }, response) => {
        seen.push(url, headers['proxy-authorization']);
        response.end();
      });
      server.listen(80);
      return { agent: agentOf(await createRegistry(node)) };
    });
    await cluster.call('n1', ({ agent }) =>
      once(http.get('http://n2/orders', { agent }), 'response'),
    );
    expect(seen).toEqual(['/orders', undefined]);
  },
);
