/**
 * An event that is emitted while a node starts must not be lost, duplicated, given two Lamport times or delayed, in
 * that order of priority.
 */

import { getEventListeners } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import type { FolkmootNode } from '../../../src/index.ts';
import { startCluster } from '../../../src/testing/index.ts';
import type { TestCluster } from '../../../src/testing/index.ts';

type Seeds = readonly (string | (() => Promise<string[]>))[];

interface Scenario {
  /** The number of events before `c` starts. The window has 32 times. */
  readonly history: number;
  readonly seeds?: Seeds;
  readonly options?: object;
  readonly start?: (node: FolkmootNode) => Promise<unknown>;
}

/** `a` and `b` are a cluster, and `silent` answers nothing. `boot` starts `c`, and returns when its `start` has ended. */
async function clusterOf({ history, seeds = [], options: shared, start }: Scenario) {
  const seedsOf: Record<string, Seeds> = { b: ['a'], c: seeds };
  const node = (name: string) => ({
    ...shared,
    limits: { eventSlots: 32 },
    seeds: seedsOf[name] ?? [],
  });
  const options = { nodes: ['a', 'b', 'silent'], join: false, node };
  const cluster = await startCluster(options, async (one) => {
    const times: number[] = [];
    one.on('claim').subscribe(({ time }) => times.push(time));
    return { times, result: one.name === 'c' ? await start?.(one) : undefined };
  });
  cluster.crash('silent', { host: true });
  await cluster.run(1_000);
  for (let sent = 0; sent < history; sent += 1) await cluster.until(cluster.node('a').emit('old'));
  await cluster.run(5_000);
  return {
    cluster,
    boot: async (withinMs: number) => {
      cluster.add('c');
      await cluster.until(() => cluster.apps.has('c'), { withinMs });
      return cluster.apps.get('c')?.result;
    },
    times: async () => {
      await cluster.run(5_000);
      return ['a', 'b', 'c'].map((name) => cluster.apps.get(name)?.times);
    },
  };
}

const claim = (node: FolkmootNode) => node.emit('claim');
const claimDuringJoin = (addresses: string[]) => (node: FolkmootNode) => {
  node.join(addresses).catch(() => undefined);
  return claim(node);
};
const lateSeed = [() => pause(3_000, ['a'])];
const everywhere = (time: number) => [[time], [time], [time]];

/** Collects the payloads of the claims that a node receives. */
function payloadsOf(node: FolkmootNode): string[] {
  const payloads: string[] = [];
  node.on('claim').subscribe(({ payload }) => payloads.push(new TextDecoder().decode(payload)));
  return payloads;
}

describe.each([9, 100])('after %i events, an event follows them all', (history) => {
  it.each<[string, Omit<Scenario, 'history'>]>([
    ['the seeds are tried', { seeds: ['a', 'b'], start: claim }],
    ['one seed is silent', { seeds: ['silent', 'a'], start: claim }],
    ['a join runs', { start: claimDuringJoin(['a']) }],
    ['a join has a silent address', { start: claimDuringJoin(['silent', 'a']) }],
    ['a join overtakes the seeds', { seeds: ['silent'], start: claimDuringJoin(['a']) }],
  ])('if it is emitted while %s', async (_, scenario) => {
    const { boot, times } = await clusterOf({ history, ...scenario });
    expect(await boot(1_000)).toEqual({ time: history + 1 });
    expect(await times()).toEqual(everywhere(history + 1));
  });
});

describe('an event of a node that is alone', () => {
  it.each<[string, number, Omit<Scenario, 'history'>]>([
    ['it has no seeds', 100, { start: claim }],
    ['its seeds are down', 1_600, { seeds: ['silent'], start: claim }],
    ['its join fails', 1_600, { start: claimDuringJoin(['silent']) }],
  ])("follows the cluster's events if %s", async (_, withinMs, scenario) => {
    const { cluster, boot, times } = await clusterOf({ history: 9, ...scenario });
    expect(await boot(withinMs)).toEqual({ time: 1 });
    await cluster.until(cluster.node('a').join(['c']));
    expect(await times()).toEqual([[10], [10], [1]]);
  });

  it.each([
    [0, 1],
    [28, 29],
    [29, 30],
  ])('arrives after %i events with the time %i', async (history, time) => {
    const { cluster, boot, times } = await clusterOf({ history, start: claim });
    await boot(100);
    await cluster.until(cluster.node('c').join(['a']));
    expect(await times()).toEqual([[time], [time], [1]]);
  });

  it('is not mistaken for an equal event of the same time', async () => {
    const { cluster, boot, times } = await clusterOf({ history: 0, start: claim });
    await cluster.until(claim(cluster.node('a')));
    await boot(100);
    await cluster.until(cluster.node('c').join(['a']));
    expect((await times())[1]).toEqual([1, 2]);
  });

  it('is not mistaken for that of its last process, if gossip arrives before a push/pull', async () => {
    const { cluster, boot, times } = await clusterOf({ history: 0, start: claim });
    await boot(100);
    const a = cluster.node('a');
    await cluster.until(a.join(['c']));
    for (let sent = 0; sent < 9; sent += 1) await cluster.until(a.emit('old'));
    await cluster.run(5_000);
    cluster.crash('c');
    cluster.restart('c');
    await cluster.until(a.emit('new'));
    await cluster.run(200);
    await cluster.until(a.setTags({ is: 'new' }));
    expect((await times())[1]).toEqual([1, 11]);
  });

  it.each([
    [{ ignoreOld: true }, {}],
    [{ snapshot: '/snapshot' }, {}],
    [{}, { ignoreOld: true }],
  ])('reaches a member that skips old events, with %j and a join with %j', async (options, how) => {
    const { cluster, boot } = await clusterOf({ history: 9, options, start: claim });
    cluster.restart('silent');
    await cluster.run(100);
    await cluster.until(cluster.node('silent').join(['a'], { ignoreOld: true }));
    await boot(100);
    await cluster.until(cluster.node('c').join(['a'], how));
    await cluster.run(1_000);
    expect(cluster.apps.get('silent')?.times).toEqual([10]);
  });

  it('reaches a seed that ignores its time', async () => {
    const { cluster, boot } = await clusterOf({ history: 9, start: claim });
    cluster.restart('silent');
    await cluster.run(100);
    await cluster.until(cluster.node('silent').join(['a'], { ignoreOld: true }));
    await boot(100);
    await cluster.until(cluster.node('c').join(['silent']));
    await cluster.run(1_000);
    expect(cluster.apps.get('silent')?.times).toEqual([10]);
  });

  it('reaches members that skip past times, through a seed that does not', async () => {
    const skipping: Record<string, object> = {
      restarted: { snapshot: '/snapshot' },
      ignoring: { ignoreOld: true },
    };
    const node = (name: string) => ({ seeds: ['seed'], ...skipping[name] });
    const options = { nodes: ['seed', 'restarted'], join: false, node };
    const cluster = await startCluster(options, (one) => {
      if (one.name === 'new') void one.emit('claim', 'new');
      return payloadsOf(one);
    });
    await cluster.run(2_000);
    for (let sent = 0; sent < 9; sent += 1) await cluster.until(cluster.node('seed').emit('old'));
    await cluster.run(5_000);
    cluster.crash('restarted');
    cluster.restart('restarted');
    cluster.add('ignoring');
    await cluster.run(5_000);
    cluster.add('new');
    cluster.faults.isolate(['new']);
    await cluster.run(2_500);
    cluster.faults.heal();
    await cluster.run(65_000);
    expect([...cluster.apps.values()]).toEqual([['new'], ['new'], ['new'], ['new']]);
  });

  it('keeps its time among nodes that started with it', async () => {
    const names = ['a', 'b', 'c'];
    const options = { nodes: ['a'], join: false, node: { seeds: names } };
    const cluster = await startCluster(options, (one) => {
      const times: Record<string, number> = {};
      one
        .on('claim')
        .subscribe(({ payload, time }) => (times[new TextDecoder().decode(payload)] = time));
      void one.emit('claim', one.name);
      return times;
    });
    for (const name of ['b', 'c']) {
      await cluster.run(100);
      cluster.add(name);
    }
    await cluster.run(5_000);
    const [first, ...others] = cluster.apps.values();
    expect(first).toEqual({ a: 1, b: expect.any(Number), c: expect.any(Number) });
    expect(others).toEqual([first, first]);
  });

  it('does not wait for a second join', async () => {
    const start = claimDuringJoin(['silent']);
    const { cluster, boot } = await clusterOf({ history: 0, start });
    await boot(1_600);
    await cluster.run(10_000);
    expect(await cluster.until(start(cluster.node('c')), { withinMs: 1 })).toEqual({ time: 2 });
  });
});

describe('events that wait for the first join', () => {
  it.each(['stop', 'leave', 'shutdown'] as const)('succeed at a %s', async (end) => {
    const { cluster, boot } = await clusterOf({ history: 0, seeds: ['silent'] });
    await boot(100);
    const node = cluster.node('c');
    const ended = Promise.all([claim(node), node[end]()]);
    expect((await cluster.until(ended, { withinMs: 5_000 }))[0]).toEqual({ time: 1 });
  });

  it('resolve when their signal ends the wait, and arrive later', async () => {
    const start = (node: FolkmootNode) => {
      const timeout = new AbortController();
      setTimeout(() => timeout.abort(), 200);
      return node.emit('claim', '', { signal: timeout.signal });
    };
    const { boot, times } = await clusterOf({ history: 9, seeds: lateSeed, start });
    expect(await boot(300)).toEqual({ time: 1 });
    expect(await times()).toEqual([[10], [10], [1]]);
  });

  it('leave no listener on their signal', async () => {
    const { signal } = new AbortController();
    const start = (node: FolkmootNode) => node.emit('claim', '', { signal });
    const { boot } = await clusterOf({ history: 9, seeds: ['a'], start });
    expect(await boot(1_000)).toEqual({ time: 10 });
    expect(getEventListeners(signal, 'abort')).toEqual([]);
  });

  it('delay a loop of calls only once', async () => {
    const start = async (node: FolkmootNode) => [await claim(node), await claim(node)];
    const { boot } = await clusterOf({ history: 0, seeds: ['silent'], start });
    expect(await boot(1_600)).toEqual([{ time: 1 }, { time: 2 }]);
  });

  it('arrive if the node stops after the wait, and a seed answers late', async () => {
    const { cluster, boot } = await clusterOf({ history: 100, seeds: lateSeed, start: claim });
    await boot(1_600);
    await cluster.stop('c');
    await cluster.run(1_000);
    expect(cluster.apps.get('b')?.times).toEqual([101]);
  });

  it('keep their times if another event follows a late join', async () => {
    const start = async (node: FolkmootNode) => [
      await claim(node),
      await node.ready(),
      await claim(node),
    ];
    const { cluster, boot } = await clusterOf({
      history: 0,
      seeds: lateSeed,
      options: { ignoreOld: true },
      start,
    });
    await boot(4_000);
    await cluster.run(500);
    expect(new Set(cluster.apps.get('a')?.times)).toEqual(new Set([1, 2]));
  });

  it.each([
    [500, 'a'],
    [2_000, 'silent'],
  ])('all succeed in order: %i, with the seed %s', async (length, seed) => {
    const start = async (node: FolkmootNode) => {
      const calls = [];
      while (calls.push(claim(node)) < length) if (calls.length % 500 === 0) await pause(10);
      return Promise.all(calls);
    };
    const { boot } = await clusterOf({ history: 0, seeds: [seed], start });
    expect(await boot(1_000)).toEqual(Array.from({ length }, (_, index) => ({ time: index + 1 })));
  });
});

describe('with ignoreOld', () => {
  it.each<[string, (cluster: TestCluster<string[]>) => void]>([
    ['is off', (cluster) => cluster.crash('b', { host: true })],
    ['pauses', (cluster) => cluster.faults.pause('b', 3_000)],
  ])('a seed that %s holds no new event back', async (_, harm) => {
    const node = (name: string) => ({ seeds: ['a', 'b'], ignoreOld: name === 'c' });
    const cluster = await startCluster({ nodes: ['a', 'b'], join: false, node }, payloadsOf);
    await cluster.run(3_000);
    await cluster.until(cluster.node('a').emit('claim', 'old'));
    await cluster.run(3_000);
    harm(cluster);
    cluster.add('c');
    await cluster.until(() => cluster.apps.has('c'));
    await cluster.until(cluster.node('c').ready());
    await cluster.until(cluster.node('a').emit('claim', 'new'));
    await cluster.run(500);
    expect(cluster.apps.get('c')).toEqual(['new']);
    await cluster.run(65_000);
    expect(cluster.apps.get('c')).toEqual(['new']);
  });

  it.each([1, 2, 3, 4, 5])(
    "servers that start together get each other's events, and a later one none (seed %i)",
    async (seed) => {
      const names = ['a', 'b', 'c'];
      const options = { nodes: names, seed, join: false, node: { seeds: names, ignoreOld: true } };
      const cluster = await startCluster(options, async (one) => {
        const payloads = payloadsOf(one);
        if (one.name !== 'late') await one.emit('claim', one.name);
        return payloads;
      });
      await cluster.run(5_000);
      cluster.add('late');
      await cluster.run(3_000);
      const received = [...names, 'late'].map((name) => cluster.apps.get(name)?.toSorted());
      expect(received).toEqual([names, names, names, []]);
    },
  );

  it('an event does not wait if the node is ready', async () => {
    const start = (node: FolkmootNode) => node.ready().then(() => claim(node));
    const { boot } = await clusterOf({
      history: 9,
      seeds: ['a'],
      options: { ignoreOld: true },
      start,
    });
    expect(await boot(100)).toEqual({ time: 10 });
  });
});
