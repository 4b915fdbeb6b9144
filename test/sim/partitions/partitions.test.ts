/** Partitions in simulated clusters: what moves, when, and in which order. */
// @module-tag long

import { setTimeout as pause } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';

import { Deferred } from '../../../src/utils/deferred.ts';
import { defineService } from '../../../src/registry/index.ts';
import type { HoldersChange, Registration } from '../../../src/registry/index.ts';
import { nodeOf, partitionedCluster } from '../../support/partitions/partitioned-cluster.ts';
import type { Call } from '../../support/partitions/partitioned-cluster.ts';

const abc = ['a', 'b', 'c'];
const abcd = [...abc, 'd'];

const untilAborted = ({ signal }: Call): Promise<unknown> =>
  new Promise((resolve) => signal.addEventListener('abort', resolve));

describe('a new server', () => {
  it('gets requests only after acquire, and the old holders release only after that', async () => {
    const { cluster, at, calls, moves, hooks, holders, expectSettled } = await partitionedCluster({
      owning: abc,
      others: ['d'],
    });
    expectSettled(abc);
    const before = holders('a');
    const copied = new Deferred();
    hooks.during = ({ kind }) => kind === 'acquire' && copied.promise;
    await cluster.call('d', ({ join }) => join({}, { concurrency: 3 }));
    await cluster.run(60_000);
    expect(moves().map(({ server, kind }) => `${server} ${kind}`)).toEqual(
      Array(3).fill('d acquire'),
    );
    for (const { partition, peers } of moves()) {
      expect(peers.toSorted()).toEqual(before[partition]?.toSorted());
      expect(at('d').partitions.holds(partition)).toBe(false);
    }
    expect(holders('d').map((names) => names.toSorted())).toEqual(before.map((n) => n.toSorted()));

    copied.resolve();
    await cluster.run(10_000);
    expectSettled(abcd);
    const released = calls.filter(({ kind }) => kind === 'release');
    expect(released).toHaveLength(at('d').data.size);
    for (const { server, partition } of released) {
      const own = calls.filter((call) => call.server === server && call.partition === partition);
      expect(own.at(-2)?.kind).toBe('sync');
      expect(own.at(-2)?.peers).toEqual(holders('a')[partition]);
    }
  });

  it('retries a failed acquire with growing delays', async () => {
    const { cluster, calls, hooks, expectSettled } = await partitionedCluster({
      owning: ['a'],
      others: ['b'],
      count: 1,
    });
    hooks.during = ({ kind }) =>
      kind === 'acquire' && calls.length < 7 && Promise.reject(new Error('no'));
    await cluster.call('b', ({ join }) => join());
    await cluster.run(10_000);
    const times = calls.filter(({ kind }) => kind === 'acquire').map((call) => call.at);
    expect(times).toHaveLength(7);
    for (const [index, time] of times.slice(1).entries()) {
      expect(time - (times[index] as number)).toBeGreaterThanOrEqual(50 * 2 ** index - 1);
    }
    expectSettled(['a', 'b']);
  });

  it('aborts an obsolete acquire, never holds its partition, and releases the partial copy', async () => {
    const { cluster, at, calls, hooks, expectSettled } = await partitionedCluster({
      owning: abc,
      others: ['d'],
    });
    hooks.during = (call) => call.kind === 'acquire' && untilAborted(call);
    const states = new Set<string>();
    at('d').partitions.transition$.subscribe(({ to }) => states.add(to));
    const registration = await cluster.call('d', ({ join }) => join());
    await cluster.run(1_000);
    await cluster.call('d', () => registration.update({ weight: 0 }));
    await cluster.run(5_000);
    const acquires = calls.filter(({ kind }) => kind === 'acquire');
    expect(acquires.map(({ signal }) => signal.aborted)).toEqual([true, true, true, true]);
    expect([...states].sort()).toEqual(['absent', 'acquiring', 'dormant', 'releasing', 'wanted']);
    expect(at('d').data.size).toBe(0);
    expectSettled(abc);
  });

  it('starts an acquire again without a source that has died', async () => {
    const { cluster, calls, hooks } = await partitionedCluster({
      owning: ['a', 'b'],
      others: ['c'],
      count: 1,
      copies: 3,
    });
    hooks.during = (call) =>
      call.kind === 'acquire' && call.peers.includes('a') && untilAborted(call);
    await cluster.call('c', ({ join }) => join());
    await cluster.run(1_000);
    cluster.crash('a');
    await cluster.run(9_000);
    const acquires = calls.filter(({ kind }) => kind === 'acquire');
    expect(acquires.map(({ peers }) => peers.toSorted())).toEqual([['a', 'b'], ['b']]);
  });

  it('is announced on holders$, and its own steps on transition$', async () => {
    const { cluster, at } = await partitionedCluster({ owning: ['a'], others: ['b'], count: 1 });
    const changes: HoldersChange[] = [];
    const steps: string[] = [];
    at('a').partitions.holders$.subscribe((change) => changes.push(change));
    at('b').partitions.transition$.subscribe(({ from, to }) => steps.push(`${from} ${to}`));
    await cluster.call('b', ({ join }) => join());
    await cluster.run(5_000);
    expect(changes.map(({ holders }) => holders.map(nodeOf).sort())).toEqual([['a', 'b']]);
    expect(steps).toEqual(['absent wanted', 'wanted acquiring', 'acquiring held']);
  });
});

describe('nothing moves', () => {
  it('while a holder is suspected', async () => {
    const { cluster, calls, holders } = await partitionedCluster({ owning: abcd, graceMs: 0 });
    const before = holders('a');
    cluster.faults.isolate(['d']);
    await cluster.until(() => cluster.node('a').members.get('d')?.status === 'suspect');
    expect(holders('a')).toEqual(before);
    await cluster.settle();
    expect(calls).toEqual([]);
  });

  it('while the registry is frozen', async () => {
    const owning = [...abcd, 'e', 'f'];
    const { cluster, at, calls, holders } = await partitionedCluster({ owning, graceMs: 0 });
    const before = holders('a');
    cluster.faults.isolate(['a']);
    await cluster.until(() => at('a').registry.freeze.isFrozen);
    await cluster.run(30_000);
    expect(at('a').registry.freeze.isFrozen).toBe(true);
    expect(holders('a')).toEqual(before);
    expect(calls.filter(({ server }) => server === 'a')).toEqual([]);
  });

  it('when a server restarts within the grace period: it fetches what it had', async () => {
    const { cluster, at, moves, expectSettled } = await partitionedCluster({ owning: abcd });
    const had = new Set(at('d').data);
    cluster.crash('d');
    await cluster.run(8_000);
    cluster.restart('d');
    await cluster.run(30_000);
    expect(new Set(moves().map(({ server, kind }) => `${server} ${kind}`))).toEqual(
      new Set(['d acquire']),
    );
    expect(at('d').data).toEqual(had);
    expectSettled(abcd);
  });

  it('when the thread of a node restarts', async () => {
    const { cluster, calls, expectSettled } = await partitionedCluster({ owning: abc });
    cluster.crash('b', { thread: true });
    await cluster.run(30_000);
    expect(calls.filter(({ kind }) => kind !== 'sync')).toEqual([]);
    expectSettled(abc);
  });
});

describe('a server that stays away', () => {
  const ways: Record<string, (registration: Registration) => Promise<unknown>> = {
    deregistered: (registration) => registration.deregister(),
    'in maintenance': (registration) => registration.maintenance(true),
    critical: (registration) => registration.update({ checks: [{ ttlMs: 1_000 }] }),
  };

  it.each(Object.entries(ways))('is replaced after the grace period (%s)', async (_, leave) => {
    const { cluster, moves, holders, expectSettled } = await partitionedCluster({ owning: abcd });
    await cluster.call('d', ({ registry }) =>
      leave(registry.registrations.get('log') as Registration),
    );
    await cluster.run(9_000);
    expect(holders('a').flat()).not.toContain('d');
    expect(moves()).toEqual([]);
    await cluster.run(10_000);
    expectSettled(abc);
  });

  it('is waited for if it has the only copy, and its partitions start empty only after that', async () => {
    const { cluster, at, calls, expectSettled } = await partitionedCluster({
      owning: ['a'],
      others: ['b'],
      copies: 1,
    });
    cluster.crash('a');
    await cluster.until(() => cluster.node('b').members.get('a')?.status === 'failed');
    await cluster.call('b', ({ join }) => join());
    await cluster.run(9_000);
    expect(at('b').data.size).toBe(0);
    await cluster.run(30_000);
    expect(calls.flatMap(({ peers }) => peers)).toEqual([]);
    expectSettled(['b']);
  });

  it('gets a sync when it returns, even for a copy that it is giving up but that is still needed', async () => {
    const { cluster, at, calls, hooks } = await partitionedCluster({ owning: abc, others: ['d'] });
    hooks.during = (call) => call.kind === 'acquire' && untilAborted(call);
    await cluster.call('d', ({ join }) => join());
    await cluster.run(1_000);
    const isIn = (name: string, partition: number, state: string): boolean =>
      at(name).partitions.stateOf(partition) === state;
    const shared = [...at('a').data].filter(
      (one) => isIn('a', one, 'held') && isIn('b', one, 'surplus'),
    );
    expect(shared).not.toEqual([]);
    const setMaintenance = (isOn: boolean) =>
      cluster.call('b', ({ registry }) => registry.maintenance(isOn));
    await setMaintenance(true);
    await cluster.run(1_000);
    await setMaintenance(false);
    await cluster.run(1_000);
    const sent = calls.filter(
      ({ server, kind, peers }) => server === 'a' && kind === 'sync' && peers.includes('b'),
    );
    expect(sent.map(({ partition }) => partition)).toEqual(expect.arrayContaining(shared));
  });

  it('behind a cut holds partitions too, and all holders sync when the cut heals', async () => {
    const { cluster, at, all, calls, holders, expectSettled } = await partitionedCluster({
      owning: abc,
    });
    cluster.faults.isolate(['c']);
    await cluster.run(120_000);
    expect([at('a').data.size, at('c').data.size]).toEqual([all.length, all.length]);
    calls.length = 0;
    await cluster.settle();
    expectSettled(abc);
    for (const partition of all) {
      for (const server of abc) {
        const own = calls.filter((call) => call.server === server && call.partition === partition);
        const owners = holders('a')[partition]?.filter((name) => name !== server) ?? [];
        expect(own.flatMap(({ peers }) => peers)).toEqual(expect.arrayContaining(owners));
      }
    }
  });
});

describe('a graceful stop', () => {
  it.each([1, 2])('hands over first, with %i copies', async (copies) => {
    const { cluster, at, all, hooks, expectSettled } = await partitionedCluster({
      owning: abcd,
      copies,
    });
    hooks.during = () => pause(300);
    const apps = abcd.map(at);
    const holding = (partition: number) => apps.filter((app) => app.partitions.holds(partition));
    cluster.always(() => {
      for (const partition of all) {
        if (holding(partition).length < copies) throw new Error(`${partition} lacks a copy`);
      }
    });
    await cluster.call('d', ({ registry }) => registry.stop());
    expect(apps[3]?.data.size).toBe(0);
    await cluster.run(1_000);
    expectSettled(abc);
  });

  it('refuses requests during the last sync, takes them again if that fails, and releases nothing', async () => {
    const { cluster, at, all, moves, hooks } = await partitionedCluster({ owning: abc });
    const { partitions, data } = at('c');
    const heldAtLastSync = new Set<boolean>();
    hooks.during = ({ server, partition }) => {
      if (server !== 'c' || partitions.stateOf(partition) !== 'handing-over') return;
      heldAtLastSync.add(partitions.holds(partition));
      throw new Error('no');
    };
    const draining = cluster.call('c', ({ registry }) =>
      registry.drain({ signal: AbortSignal.timeout(9_000) }),
    );
    await expect(draining).rejects.toMatchObject({ name: 'TimeoutError' });
    expect([...heldAtLastSync]).toEqual([false]);
    expect(new Set(all.filter((partition) => partitions.holds(partition)))).toEqual(data);
    expect(moves().filter(({ kind }) => kind === 'release')).toEqual([]);
  });

  it('keeps the data if too few servers remain, and does not wait for more', async () => {
    const { cluster, at, all, calls, moves } = await partitionedCluster({ owning: ['a', 'b'] });
    const apps = [at('a'), at('b')];
    for (const name of ['a', 'b']) {
      await cluster.call(name, ({ registry }) =>
        registry.drain({ graceMs: 0, signal: AbortSignal.timeout(3_000) }),
      );
    }
    expect(moves()).toEqual([]);
    expect(
      new Set(calls.filter(({ server }) => server === 'a').map(({ partition }) => partition)).size,
    ).toBe(all.length);
    expect(apps.map(({ data }) => data.size)).toEqual([all.length, all.length]);
  });

  it('can be called off', async () => {
    const { cluster, hooks, expectSettled } = await partitionedCluster({ owning: abc });
    hooks.during = (call) => call.kind === 'acquire' && untilAborted(call);
    await cluster.call('c', async ({ registry }) => {
      const draining = registry.drain();
      await pause(5_000);
      await registry.registrations.get('log')?.update({ mode: 'serving' });
      await draining;
    });
    await cluster.run(5_000);
    expectSettled(abc);
  });
});

describe('a disagreement', () => {
  it('about count is an error that names the nodes', async () => {
    const { cluster, at, calls } = await partitionedCluster({ owning: ['a', 'b'], others: ['c'] });
    const wrong = at('c').registry.partitions('log', { count: 32, copies: 2 });
    const error = {
      code: 'ERR_OPTION',
      message: expect.stringContaining('a has count 16 and copies 2; b has count 16') as string,
      details: { option: 'count', nodes: ['a', 'b'] },
    };
    await expect(cluster.call('c', ({ functions }) => wrong.own(functions))).rejects.toMatchObject(
      error,
    );
    expect(() => wrong.holdersOf('key')).toThrow(/a has count 16.*Give the same count everywhere/);
    await cluster.run(5_000);
    expect(calls).toEqual([]);
  });

  it('that arises later is reported on both sides, and moves nothing', async () => {
    const { cluster, at, calls, expectSettled } = await partitionedCluster({
      owning: ['a', 'b'],
      others: ['c'],
    });
    cluster.faults.isolate(['c']);
    await cluster.run(60_000);
    const wrong = await cluster.call('c', async ({ registry }) => {
      const partitions = registry.partitions('log', { count: 8 });
      await partitions.own({ acquire: () => undefined, sync: false, release: () => undefined });
      await registry.register('log', { port: 80 });
      return partitions;
    });
    await cluster.settle();
    expect(wrong.conflict?.details['nodes']).toEqual(['a', 'b']);
    expect(at('a').partitions.conflict?.details['nodes']).toEqual(['c']);
    await cluster.call('c', () => wrong.close());
    await cluster.run(5_000);
    expect(at('a').partitions.conflict).toBeUndefined();
    expect(calls).toEqual([]);
    expectSettled(['a', 'b']);
  });
});

describe('the metadata of an instance', () => {
  it('keeps its partitions through an update, and satisfies a strict schema', async () => {
    const { cluster, at, calls, expectSettled } = await partitionedCluster({
      owning: ['a'],
      others: ['b'],
    });
    const validate = (value: unknown) =>
      Object.keys(value as object).join() === 'disk'
        ? { value }
        : { issues: [{ message: 'other keys' }] };
    const log = defineService('log', {
      meta: { '~standard': { version: 1, vendor: 'test', validate } },
    });
    await cluster.call('b', async ({ registry, partitions, functions }) => {
      const registration = await registry.register(log, { port: 80, meta: { disk: 'old' } });
      await partitions.own(functions);
      await pause(5_000);
      calls.length = 0;
      await registration.update({ meta: { disk: 'new' } });
    });
    await cluster.run(30_000);
    expect(
      at('a')
        .registry.resolve(log)
        .map(({ meta }) => meta),
    ).toEqual([{ disk: 'new' }]);
    expect(calls).toEqual([]);
    expectSettled(['a', 'b']);
  });
});

describe('the arguments', () => {
  it('are refused with the name of the one that is wrong', async () => {
    const { cluster, at } = await partitionedCluster({ owning: ['a'] });
    const { registry, partitions, functions } = at('a');
    const open = (options: object) => () => registry.partitions('log', options as never);
    expect(open({})).toThrow(/count/);
    expect(open({ count: 4_097 })).toThrow(/count.*1 to 4096/);
    expect(open({ count: 8, copies: 0 })).toThrow(/copies/);
    expect(open({ count: 8, copy: 2 })).toThrow(/copy/);
    expect(() => partitions.holdersOf(7 as never)).toThrow(/key/);
    expect(() => partitions.holds(16)).toThrow(/partition.*0 to 15/);
    await expect(partitions.own({ acquire: () => 0, sync: false } as never)).rejects.toThrow(
      /release/,
    );
    const again = cluster.call('a', () =>
      registry.partitions('LOG', { count: 16, copies: 2 }).own(functions),
    );
    await expect(again).rejects.toMatchObject({ code: 'ERR_STATE' });
  });
});
