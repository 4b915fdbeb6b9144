/** An event arrives, or the node says that it may have missed some. */
// @module-tag long

import { setTimeout as pause } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { missedEvents, profiles } from '../../../src/index.ts';
import type { FolkmootNode } from '../../../src/index.ts';
import { startCluster } from '../../../src/testing/index.ts';
import type { TestCluster } from '../../../src/testing/index.ts';
import { keptWarnings } from '../../support/results/kept-log.ts';

interface Heard {
  readonly got: string[];
  readonly missed: string[];
}

function listen(node: FolkmootNode): Heard {
  const heard: Heard = { got: [], missed: [] };
  node.event$.subscribe(({ name }) => heard.got.push(name));
  missedEvents(node).subscribe(({ reason }) => heard.missed.push(reason));
  return heard;
}

/** Emits `count` events, 50 a second. */
function stream(cluster: TestCluster<Heard>, from: string, count: number): Promise<void> {
  return cluster.call(from, async (_, node) => {
    for (let sent = 0; sent < count; sent += 1) {
      await node.emit(`stream of ${from}`);
      await pause(20);
    }
  });
}

const heardBy = (cluster: TestCluster<Heard>, name: string) => cluster.apps.get(name) as Heard;
const copiesAt = (cluster: TestCluster<Heard>, name: string) =>
  heardBy(cluster, name).got.filter((event) => event === 'early').length;
const allMissed = (cluster: TestCluster<Heard>) =>
  [...cluster.apps.values()].flatMap(({ missed }) => missed);

const limits = { eventSlots: 32 };
/** No regular push/pull repairs anything during a test. */
const profile = { ...profiles.lan, pushPullIntervalMs: 36_000_000 };
const slowSeeds = [() => pause(300, ['a'])];

/** Servers `a` and `b` have carried `count` events. Of the servers that a test adds, only `new` has seeds. */
async function usedCluster(count: number, ignoreOld = false): Promise<TestCluster<Heard>> {
  const node = (name: string) => ({
    limits,
    profile,
    ignoreOld,
    seeds: name === 'new' ? slowSeeds : [],
  });
  const cluster = await startCluster({ nodes: ['a', 'b'], join: false, node }, listen);
  await stream(cluster, 'a', count);
  await cluster.until(cluster.node('b').join(['a'], { ignoreOld: true }));
  await cluster.run(3_000);
  return cluster;
}

async function addAndEmit(cluster: TestCluster<Heard>, name: string): Promise<void> {
  cluster.add(name);
  await cluster.until(() => cluster.apps.has(name));
  await cluster.until(cluster.node(name).emit('early'), { withinMs: name === 'new' ? 400 : 1 });
}

describe('an event from before the first join', () => {
  it.each([0, 5, 31, 32, 33, 100])('arrives once after %i earlier events', async (count) => {
    const cluster = await usedCluster(count);
    await addAndEmit(cluster, 'new');
    await cluster.run(20_000);
    expect(cluster.names.map((name) => copiesAt(cluster, name))).toEqual([1, 1, 1]);
    expect(allMissed(cluster)).toEqual([]);
  });

  it('arrives if the cluster finds the node', async () => {
    const cluster = await usedCluster(100);
    await addAndEmit(cluster, 'x');
    await cluster.until(cluster.node('a').join(['x']));
    await cluster.run(1_000);
    expect(cluster.names.map((name) => copiesAt(cluster, name))).toEqual([1, 1, 1]);
  });

  it('is skipped by a member that finds the node with ignoreOld', async () => {
    const cluster = await usedCluster(100);
    await addAndEmit(cluster, 'x');
    await cluster.until(cluster.node('a').join(['x'], { ignoreOld: true }));
    await cluster.run(20_000);
    expect(cluster.names.map((name) => copiesAt(cluster, name))).toEqual([0, 1, 1]);
    expect(['a', 'b'].map((name) => heardBy(cluster, name).missed)).toEqual([['network'], []]);
  });

  it('arrives if the node first meets another new node', async () => {
    const cluster = await usedCluster(100);
    await addAndEmit(cluster, 'x');
    cluster.add('y');
    await cluster.run(10);
    await cluster.until(cluster.node('x').join(['y']));
    await cluster.until(cluster.node('x').join(['a']));
    await cluster.run(2_000);
    expect(['a', 'b', 'x'].map((name) => copiesAt(cluster, name))).toEqual([1, 1, 1]);
  });

  it('does not make the event of a later join arrive twice', async () => {
    const cluster = await usedCluster(100);
    await addAndEmit(cluster, 'x');
    cluster.add('y');
    await cluster.run(10);
    cluster.faults.pause('a', 100);
    await cluster.call('x', (_, x) => Promise.all([x.join(['y', 'a']), x.emit('later')]));
    await cluster.run(2_000);
    expect(heardBy(cluster, 'b').got.toSorted()).toEqual(['early', 'later']);
  });

  it('is not sent again after a later cut', async () => {
    const cluster = await usedCluster(5);
    await addAndEmit(cluster, 'new');
    await cluster.run(15_000);
    cluster.faults.isolate(['new']);
    await stream(cluster, 'a', 100);
    cluster.faults.heal();
    await stream(cluster, 'a', 100);
    expect(copiesAt(cluster, 'a')).toBe(1);
  });

  it('arrives if the node stops at once', async () => {
    const cluster = await usedCluster(100);
    cluster.add('new');
    await cluster.until(() => cluster.apps.has('new'));
    await Promise.all([cluster.node('new').emit('early'), cluster.stop('new')]);
    await cluster.run(1_000);
    expect([copiesAt(cluster, 'a'), copiesAt(cluster, 'b')]).toEqual([1, 1]);
  });
});

describe('servers that start together, and emit at once,', () => {
  const pods = ['p', 'q', 'r', 's', 't'];

  async function scaledUp(seed: number, lookUpMs = 0): Promise<TestCluster<Heard>> {
    const all = [...pods, 'a'];
    const seeds = lookUpMs === 0 ? all : [() => pause(lookUpMs, all)];
    const node = (name: string) => ({ limits, seeds: name === 'a' ? [] : seeds });
    const cluster = await startCluster({ nodes: ['a'], seed, join: false, node }, (one) => {
      if (pods.includes(one.name)) void one.emit('early', one.name);
      return listen(one);
    });
    cluster.add('b');
    await stream(cluster, 'a', 100);
    for (const name of pods) cluster.add(name);
    return cluster;
  }

  it.each([1, 2, 3])('deliver each event once (seed %i)', async (seed) => {
    const cluster = await scaledUp(seed);
    await cluster.run(60_000);
    for (const name of cluster.names) expect(copiesAt(cluster, name), name).toBe(pods.length);
  });

  it.each([1, 2, 3])('deliver each event once after a slow lookup (seed %i)', async (seed) => {
    const cluster = await scaledUp(seed, 2_000);
    await cluster.run(60_000);
    for (const name of cluster.names) expect(copiesAt(cluster, name), name).toBe(pods.length);
  });

  it('deliver a stream once that spans a slow lookup and a slow seed', async () => {
    const cluster = await scaledUp(1, 2_000);
    cluster.faults.pause('a', 2_300);
    await cluster.run(10);
    await stream(cluster, 'p', 30);
    await cluster.run(60_000);
    for (const name of ['b', 'q'])
      expect(heardBy(cluster, name).got.filter((event) => event === 'stream of p')).toHaveLength(
        30,
      );
  });

  it.each([1_500, 40_000])('reach a cluster that was out of reach for %i ms', async (ms) => {
    const cluster = await scaledUp(1);
    cluster.faults.isolate(pods);
    await cluster.run(ms);
    cluster.faults.heal();
    await cluster.run(150_000);
    expect(copiesAt(cluster, 'b')).toBe(pods.length);
  });
});

it('servers that form a cluster after a slow lookup agree on the times of their events', async () => {
  const nodes = ['a', 'b', 'late'];
  const node = (name: string) => ({ seeds: [() => pause(name === 'late' ? 2_700 : 2_000, ['a'])] });
  const cluster = await startCluster({ nodes, join: false, node }, (one) => {
    const seen = new Set<string>();
    one.event$.subscribe(({ name, time }) => seen.add(`${name} ${time}`));
    for (let left = one.name === 'late' ? 1 : 4; left > 0; left -= 1) void one.emit(one.name);
    return seen;
  });
  await cluster.run(20_000);
  const [first, ...others] = cluster.apps.values();
  expect(first?.size).toBe(9);
  expect(others).toEqual([first, first]);
});

it('a backlog from before the first join may exceed the window', async () => {
  const cluster = await startCluster({ nodes: ['a', 'x'], join: false, node: { profile } }, listen);
  await stream(cluster, 'x', 700);
  await cluster.until(cluster.node('x').join(['a']));
  await cluster.run(10_000);
  expect(heardBy(cluster, 'a').got).toHaveLength(700);
});

it.each([
  [10, []],
  [50, ['network']],
])('a node that returns from its snapshot after %i events reports %j', async (count, missed) => {
  const node = { limits, seeds: ['a'], snapshot: '/snapshot' };
  const cluster = await startCluster({ nodes: ['a', 'b'], join: false, node }, listen);
  await cluster.run(5_000);
  cluster.crash('b');
  await stream(cluster, 'a', count);
  cluster.restart('b');
  await cluster.run(20_000);
  expect(allMissed(cluster)).toEqual(missed);
});

describe('a new member', () => {
  it.each([
    [false, 32],
    [true, 0],
  ])('with seeds and ignoreOld %s gets %i old events', async (ignoreOld, count) => {
    const cluster = await usedCluster(100, ignoreOld);
    cluster.add('new');
    await cluster.run(20_000);
    expect(heardBy(cluster, 'new').got).toHaveLength(count);
    expect(heardBy(cluster, 'b').got).toEqual([]);
    expect(allMissed(cluster)).toEqual([]);
  });
});

describe('a node that was cut off for 2 s', () => {
  async function cut(node: object, ownEvents = 0): Promise<TestCluster<Heard>> {
    const nodes = ['a', 'b', 'c', 'd', 'e'];
    const cluster = await startCluster({ nodes, node: { profile, ...node } }, listen);
    await stream(cluster, 'a', 50);
    await cluster.run(500);
    cluster.faults.isolate(['c']);
    await Promise.all([stream(cluster, 'a', 100), stream(cluster, 'c', ownEvents)]);
    cluster.faults.heal();
    await stream(cluster, 'a', 100);
    await cluster.run(20_000);
    return cluster;
  }

  it.each([0, 10])('catches up, and hands over its own %i events', async (own) => {
    const cluster = await cut({}, own);
    for (const { got } of cluster.apps.values()) expect(got).toHaveLength(250 + own);
    expect(allMissed(cluster)).toEqual([]);
  });

  it.each([
    ['are too old', { limits }],
    ['cannot be fetched', { profile: { ...profile, pushPullIntervalMs: 0 } }],
  ])('says so if the events %s', async (_, options) => {
    const { warnings, logger } = keptWarnings();
    const cluster = await cut({ ...options, logger });
    expect(heardBy(cluster, 'c').missed).toContain('network');
    expect(allMissed(cluster).length).toBeLessThanOrEqual(2);
    expect(warnings.filter(({ text }) => text === 'events may have been missed')).toHaveLength(1);
  });
});

it('a healthy stream of several senders causes no push/pull and no report', async () => {
  const cluster = await startCluster({ nodes: 10, node: { profile } }, listen);
  const dialled = async () => {
    const stats = await cluster.until(
      Promise.all(cluster.names.map((name) => cluster.node(name).stats())),
    );
    return stats.map(({ streamsDialled }) => streamsDialled);
  };
  await cluster.run(20_000);
  const before = await dialled();
  await Promise.all(['n1', 'n4', 'n8'].map((name) => stream(cluster, name, 300)));
  await cluster.run(15_000);
  expect(await dialled()).toEqual(before);
  expect(allMissed(cluster)).toEqual([]);
});

it('a restart of the worker thread is reported', async () => {
  const cluster = await startCluster({ nodes: ['a', 'b'] }, listen);
  cluster.crash('a', { thread: true });
  await cluster.run(5_000);
  expect(allMissed(cluster)).toEqual(['restart']);
});
