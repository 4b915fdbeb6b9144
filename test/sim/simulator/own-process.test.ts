/** Each simulated server has what a real process has for itself: its global agent, its random bytes and its uptime. */

import crypto from 'node:crypto';
import { once } from 'node:events';
import http from 'node:http';
import os from 'node:os';
import { promisify } from 'node:util';
import { compileFunction } from 'node:vm';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { startCluster } from '../../../src/testing/index.ts';

describe('http.globalAgent', () => {
  const stored = http.globalAgent;
  const settings = () => [
    stored.maxSockets,
    (Reflect.get(stored, 'options') as http.AgentOptions).timeout,
  ];

  it("a server's settings reach neither another server, nor its next process, nor the test", async () => {
    const before = settings();
    using cluster = await startCluster({ nodes: 2 }, () => undefined);
    await cluster.call('n1', () => {
      http.globalAgent.maxSockets = 1;
      Object.assign(Reflect.get(stored, 'options') as object, { timeout: 7 });
    });
    expect(await cluster.call('n1', settings)).toEqual([1, 7]);
    expect(await cluster.call('n2', settings)).toEqual(before);
    expect(settings()).toEqual(before);
    cluster.crash('n1');
    cluster.restart('n1');
    await cluster.settle();
    expect(await cluster.call('n1', settings)).toEqual(before);
  });

  it("a server begins with the test's settings, also those made during a wait", async () => {
    onTestFinished(() => void (stored.maxSockets = Infinity));
    using cluster = await startCluster({ nodes: 1 }, () => undefined);
    await cluster.until(() => (stored.maxSockets = 3) > 0);
    expect(await cluster.call('n1', () => stored.maxSockets)).toBe(3);
  });

  it('an agent that a server assigns takes only the requests of that server', async () => {
    using cluster = await startCluster({ nodes: 2 }, ({ name }) => {
      http.createServer((_request, response) => response.end()).listen(80);
      if (name === 'n1') http.globalAgent = new http.Agent();
      return http.globalAgent;
    });
    const agentOfRequest = async (): Promise<unknown> => {
      const request = http.get('http://n2/');
      await once(request, 'response');
      return Reflect.get(request, 'agent');
    };
    expect(cluster.apps.get('n1')).not.toBe(stored);
    expect(await cluster.call('n1', agentOfRequest)).toBe(cluster.apps.get('n1'));
    expect(await cluster.call('n2', agentOfRequest)).toBe(stored);
    expect(http.globalAgent).toBe(stored);
  });
});

describe('random bytes', () => {
  async function drawn<T>(seed: number, draw: () => T): Promise<Awaited<T>[]> {
    using cluster = await startCluster({ nodes: 2, seed }, draw);
    return [...cluster.apps.values()] as Awaited<T>[];
  }

  it.each<[string, () => unknown]>([
    ['randomBytes', () => crypto.randomBytes(16)],
    ['randomBytes with a callback', () => promisify(crypto.randomBytes)(16)],
    ['randomInt', () => crypto.randomInt(2 ** 47)],
    ['randomInt with a callback', () => promisify<number, number>(crypto.randomInt)(2 ** 47)],
    ['randomFillSync', () => crypto.randomFillSync(Buffer.alloc(100))],
    [
      'randomFillSync of an ArrayBuffer',
      () => Buffer.from(crypto.randomFillSync(new ArrayBuffer(16) as never)),
    ],
    ['randomFill', () => promisify(crypto.randomFill)(Buffer.alloc(16))],
    ['getRandomValues', () => globalThis.crypto.getRandomValues(new Uint32Array(4))],
    ['getRandomValues of node:crypto', () => crypto.getRandomValues(new Uint32Array(4))],
  ])('%s follows the seed, and differs between servers', async (_, draw) => {
    const first = await drawn(7, draw);
    expect(await drawn(7, draw)).toEqual(first);
    expect(first[0]).not.toEqual(first[1]);
    expect((await drawn(8, draw))[0]).not.toEqual(first[0]);
  });

  it('randomUUIDv7 follows the seed and the clock', async () => {
    const draw = () => ({
      id: crypto.randomUUIDv7(),
      now: Date.now(),
    });
    const all = await drawn(7, draw);
    expect(await drawn(7, draw)).toEqual(all);
    for (const { id, now } of all) {
      expect(id).toMatch(/^\w{8}-\w{4}-7\w{3}-[89ab]\w{3}-\w{12}$/);
      expect(Number.parseInt(id.slice(0, 13).replace('-', ''), 16)).toBe(now);
    }
  });

  it('only the range that was asked for is drawn or filled', async () => {
    const [seen] = await drawn(1, () => ({
      numbers: new Set(Array.from({ length: 100 }, () => crypto.randomInt(-2, 2))),
      isFilled: [...crypto.randomFillSync(new Uint32Array(6).subarray(1), 1, 2)].map(Boolean),
    }));
    expect(seen?.numbers).toEqual(new Set([-2, -1, 0, 1]));
    expect(seen?.isFilled).toEqual([false, true, true, false, false]);
  });

  it("a module's pool hands out no id twice when a seed is repeated, and shifts no other value", async () => {
    const pool = Buffer.alloc(128);
    let used = pool.length;
    const id = (): string => {
      if (used === pool.length) [used] = [0, crypto.randomFillSync(pool)];
      return pool.toString('hex', used, (used += 16));
    };
    const run = async (count: number) => {
      using cluster = await startCluster({ nodes: 1, seed: 7 }, () => ({
        ids: Array.from({ length: count }, id),
        value: crypto.randomInt(2 ** 47),
      }));
      return cluster.apps.get('n1');
    };
    const [first, second] = [await run(3), await run(16)];
    expect(new Set(second?.ids).size).toBe(16);
    expect(second?.value).toBe(first?.value);
  });

  it("a package's pool stays real, because the test shares it, but its single values follow the seed", async () => {
    const filename = '/app/node_modules/ids/index.js';
    const fill = compileFunction('return crypto.getRandomValues(bytes)', ['crypto', 'bytes'], {
      filename,
    });
    const draw = (size: number) => drawn(7, (): unknown => fill(crypto, new Uint8Array(size)));
    expect(await draw(256)).not.toEqual(await draw(256));
    expect(await draw(16)).toEqual(await draw(16));
  });

  it("a test's mock decides", async () => {
    using _ = vi.spyOn(crypto, 'randomInt').mockImplementation(() => 4);
    expect(await drawn(1, () => crypto.randomInt(1_000))).toEqual([4, 4]);
  });
});

it('process.uptime follows virtual time, and begins anew at a restart', async () => {
  using cluster = await startCluster({ nodes: 1 }, () => process.uptime());
  await cluster.run(90_000);
  expect(await cluster.call('n1', () => process.uptime())).toBeCloseTo(cluster.now / 1_000);
  cluster.crash('n1');
  cluster.restart('n1');
  await cluster.settle();
  expect(cluster.apps.get('n1')).toBeCloseTo(0);
});

it.each<[string, object]>([
  ['hostname', os],
  ['uptime', process],
  ['randomInt', crypto],
  ['randomFillSync', crypto],
])('a stub that the test has assigned to %s decides', async (key, target) => {
  const real: unknown = Reflect.get(target, key);
  onTestFinished(() => void Reflect.set(target, key, real));
  Reflect.set(target, key, () => 'stub');
  const call = () => (Reflect.get(target, key) as () => unknown)();
  using cluster = await startCluster({ nodes: 1 }, call);
  expect(cluster.apps.get('n1')).toBe('stub');
});
