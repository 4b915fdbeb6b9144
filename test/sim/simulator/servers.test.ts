/** User code on simulated nodes has the API of a real node, runs in virtual time, and repeats exactly for a seed. */

import { lookup } from 'node:dns/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';

import { createRegistry } from '../../../src/registry/index.ts';
import { defineEvent, defineQuery } from '../../../src/index.ts';
import { startCluster } from '../../../src/testing/index.ts';
import type { ServerCode } from '../../../src/testing/index.ts';

/** As they are before any cluster runs. */
const { setTimeout: before, Date: date } = globalThis;

const text = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);

/** Any JSON, of which the type is known. */
const json = <T>() => ({
  encode: (value: T) => new TextEncoder().encode(JSON.stringify(value)),
  decode: (bytes: Uint8Array) => JSON.parse(text(bytes)) as T,
});

describe('user code on simulated nodes', () => {
  it('has members, tags, events, queries and a leave as on a real node', async () => {
    const cluster = await startCluster(
      {
        nodes: ['web-1', 'web-2', 'db-1'],
        node: (name) => ({ tags: { role: name.slice(0, -2) } }),
      },
      (node) => {
        const heard: string[] = [];
        node.event$.subscribe(({ name, payload }) => heard.push(`${name} ${text(payload)}`));
        node.member$.subscribe(({ kind, members }) => heard.push(`${kind} ${members[0]?.name}`));
        node.answer('load', () => `${node.name}: 7`);
        return heard;
      },
    );
    const { members } = cluster.node('web-1');
    expect([...members.keys()].toSorted()).toEqual(['db-1', 'web-1', 'web-2']);
    expect(members.get('db-1')?.tags.get('role')).toBe('db');

    await cluster.call('web-2', (_, node) => node.emit('deploy', 'v2'));
    await cluster.run(1_000);
    expect(cluster.apps.get('db-1')).toContain('deploy v2');

    const answers = await cluster.call('web-1', async (_, node) => {
      const heard: string[] = [];
      for await (const { value } of node.query('load')) heard.push(text(value));
      return heard.toSorted();
    });
    expect(answers).toEqual(['db-1: 7', 'web-1: 7', 'web-2: 7']);

    await cluster.call('db-1', (_, node) => node.setTags({ role: 'archive' }));
    await cluster.call('db-1', (_, node) => node.leave());
    expect(cluster.node('web-1').members.get('db-1')?.status).toBe('left');
    expect(cluster.apps.get('web-1')?.slice(-2)).toEqual([
      'member-update db-1',
      'member-leave db-1',
    ]);
    await cluster.call('db-1', (_, node) => node.shutdown());
    expect(cluster.node('db-1').state).toBe('shutdown');
  });

  it('sees virtual clocks, timers, random numbers and names, the same ones for the same seed', async () => {
    const run = async (seed: number): Promise<unknown> => {
      const cluster = await startCluster({ nodes: 3, seed, trace: 'hash' }, (node) => {
        const log: unknown[] = [];
        const work = async (): Promise<void> => {
          for (;;) {
            await sleep(1_000 + Math.random() * 1_000);
            log.push(Date.now(), performance.now(), crypto.randomUUID(), node.members.size);
          }
        };
        void work();
        return log;
      });
      await cluster.run(600_000);
      return [cluster.now, cluster.traceHash(), [...cluster.apps]];
    };
    const begin = performance.now();
    const first = await run(4);
    expect(await run(4)).toEqual(first);
    expect(await run(5)).not.toEqual(first);
    // Half an hour has passed, but not here.
    expect(performance.now() - begin).toBeLessThan(600_000);
  });

  it('finds the other machines by name, and nothing else', async () => {
    const cluster = await startCluster({ nodes: 2, join: false }, async (node, { others }) => {
      if (node.name === 'n2') await node.join(others);
      return [await lookup('n1'), await lookup('example.org').catch(({ code }) => code)];
    });
    expect(cluster.apps.get('n1')).toEqual([{ address: '10.0.0.1', family: 4 }, 'ENOTFOUND']);
    await cluster.until(() => cluster.node('n1').members.size === 2);
  });

  it('ends with its process, and begins anew with the next one', async () => {
    const ticks: string[] = [];
    const cluster = await startCluster({ nodes: 3 }, (node, { restarts }) => {
      setInterval(() => ticks.push(`${node.name}/${restarts}`), 1_000);
      return restarts;
    });
    cluster.crash('n2');
    expect(() => cluster.node('n2')).toThrow(/n2 does not run/);
    ticks.length = 0;
    await cluster.run(5_500);
    expect(new Set(ticks)).toEqual(new Set(['n1/0', 'n3/0']));
    expect(cluster.node('n1').members.get('n2')?.status).toBe('failed');

    cluster.restart('n2');
    await cluster.settle();
    expect(cluster.apps.get('n2')).toBe(1);
    expect(ticks).toContain('n2/1');
    expect(cluster.node('n1').members.get('n2')?.status).toBe('alive');
  });

  it('pauses with its process, and runs the overdue timers afterwards', async () => {
    const cluster = await startCluster({ nodes: 3 }, () => {
      const at: number[] = [];
      setTimeout(() => at.push(cluster.now), 20_000);
      return at;
    });
    cluster.faults.pause('n1');
    await cluster.run(30_000);
    expect(cluster.apps.get('n1')).toEqual([]);
    const { now } = cluster;
    cluster.faults.resume('n1');
    await cluster.run(1);
    expect(cluster.apps.get('n1')).toEqual([now]);
    expect(cluster.apps.get('n2')).toEqual([20_000]);
  });

  it("survives its node's thread, as in a real process", async () => {
    const cluster = await startCluster({ nodes: 3 }, (node) => {
      const states: string[] = [];
      node.state$.subscribe((state) => states.push(state));
      return states;
    });
    cluster.crash('n1', { thread: true });
    await cluster.run(5_000);
    expect(cluster.apps.get('n1')).toEqual(['alive', 'restarting', 'alive']);
    expect(cluster.node('n1').members.size).toBe(3);
    expect(cluster.node('n2').members.get('n1')?.status).toBe('alive');
  });

  it('has a registry, with checks that are functions', async () => {
    const cluster = await startCluster({ nodes: 3 }, async (node) => {
      const registry = await createRegistry(node);
      const health = { isWell: true };
      const run = () => (health.isWell ? 'passing' : 'critical');
      const checks = [{ run, intervalMs: 1_000 }];
      await registry.register({ service: 'api', port: 80, checks });
      return { registry, health };
    });
    const well = (): unknown =>
      cluster.apps
        .get('n1')
        ?.registry.resolve('api')
        .map(({ node }) => node)
        .toSorted();
    await cluster.run(5_000);
    expect(well()).toEqual(['n1', 'n2', 'n3']);
    cluster.apps.get('n2')!.health.isWell = false;
    await cluster.run(5_000);
    expect(well()).toEqual(['n1', 'n3']);
    cluster.crash('n3');
    await cluster.run(10_000);
    expect(well()).toEqual(['n1']);
    const checks = [{ http: '/' }];
    await expect(
      cluster.call('n1', ({ registry }) => registry.register({ service: 'web', port: 81, checks })),
    ).rejects.toThrow(/A simulated node has no http checks/);
  });

  it('takes part with typed events and queries, keys and delegates', async () => {
    const moved = defineEvent('moved', json<{ to: string }>());
    const place = defineQuery('place');
    const encryptKey = Buffer.alloc(32, 7);
    const asked: string[] = [];
    const delegates = { alive: ({ name }: { name: string }) => asked.push(name) > 0 };
    const cluster = await startCluster({ nodes: 3, node: { encryptKey, delegates } }, (node) => {
      const heard: string[] = [];
      node.on(moved).subscribe(({ payload }) => heard.push(payload.to));
      node.answer(place, () => node.name);
      return heard;
    });
    await cluster.call('n1', (_, node) => node.emit(moved, { to: 'rack 4' }));
    await cluster.run(2_000);
    expect(cluster.apps.get('n3')).toEqual(['rack 4']);
    expect(new Set(asked)).toEqual(new Set(['n1', 'n2', 'n3']));
    const added = Buffer.alloc(32, 8).toString('base64');
    await cluster.call('n2', (_, node) => node.keys.install(added));
    const { keys } = await cluster.call('n3', (_, node) => node.keys.list());
    expect([...keys.keys()]).toContain(added);
  });
});

describe('a test of simulated servers', () => {
  it('reports an error that user code threw, wherever it was thrown', async () => {
    const broken = new Error('no such table');
    const start = (code: ServerCode<void>) => startCluster({ nodes: 2, seed: 9 }, code);
    await expect(
      start(() => {
        throw broken;
      }),
    ).rejects.toMatchObject({
      cause: broken,
      message: expect.stringContaining('n1 threw: no such'),
    });
    const cluster = await start((node) => {
      const fail = (): never => {
        throw broken;
      };
      if (node.name === 'n2') setTimeout(fail, 5_000);
    });
    await expect(cluster.run(60_000)).rejects.toThrow(/the code of n2 threw[^]*simulation: 9/);
  });

  it('reports a wait that times out', async () => {
    const never = new Promise(() => undefined);
    const start = startCluster({ nodes: 2 }, () => never);
    await expect(start).rejects.toThrow('after 60000 virtual ms the code of n1 has not returned');
    const cluster = await startCluster({ nodes: 2 }, () => null);
    const until = cluster.until(() => false, { withinMs: 500, what: 'a miracle' });
    await expect(until).rejects.toThrow('a miracle did not come within 500 virtual ms');
  });

  it('can run calls on several servers concurrently', async () => {
    const cluster = await startCluster({ nodes: 3 }, () => null);
    const done = await Promise.all([
      cluster.call('n1', () => sleep(3_000, 'one')),
      cluster.call('n2', () => sleep(1_000, 'two')),
      cluster.run(2_000),
    ]);
    expect(done).toEqual(['one', 'two', undefined]);
  });

  it('can check an invariant at every step', async () => {
    const cluster = await startCluster({ nodes: 3 }, (node) => node);
    let most = 0;
    cluster.always(() => {
      const failed = cluster.node('n1').members.get('n3')?.status === 'failed';
      most += 1;
      if (failed) throw new Error(`gone at ${cluster.now}`);
    });
    cluster.crash('n3');
    await expect(cluster.run(60_000)).rejects.toThrow(/gone at \d+/);
    expect(most).toBeGreaterThan(0);
  });

  it('gets an error that names an option which a simulated node does not support', async () => {
    const start = (node: object) => startCluster({ nodes: 2, node }, () => null);
    await expect(start({ keyringFile: 'here' })).rejects.toThrow(/keyringFile[^]*give keys/);
    await expect(start({ bind: '127.0.0.1:1' })).rejects.toThrow(/address of its own/);
    await expect(startCluster({ nodes: 0 }, () => null)).rejects.toThrow(/nodes/);
    await expect(startCluster({ nodes: ['a', 'a'] }, () => null)).rejects.toThrow(/unique names/);
  });

  it('leaves the globals as they were', async () => {
    const cluster = await startCluster({ nodes: 2 }, () => null);
    await cluster.run(1_000);
    await expect.poll(() => globalThis.setTimeout).toBe(before);
    expect(globalThis.Date).toBe(date);
    expect(Object.hasOwn(performance, 'now')).toBe(false);
    expect(Math.abs(Date.now() - performance.timeOrigin - performance.now())).toBeLessThan(60_000);
  });
});
