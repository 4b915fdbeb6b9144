/** An event from the start of a node has one Lamport time: at its sender, in the result of `emit`, and elsewhere. */

import { describe, expect, it } from 'vitest';
import type { FolkmootNode } from '../../src/index.ts';
import { startCluster } from '../../src/testing/index.ts';

interface Scene {
  /** The number of events before `c` starts. The window has 32 times. */
  readonly history: number;
  readonly seeds?: readonly string[];
  readonly start?: (node: FolkmootNode) => Promise<unknown>;
}

/** `a` and `b` are a cluster, and `silent` answers nothing. `boot` starts `c`, and returns when its `start` has ended. */
async function clusterOf({ history, seeds = [], start }: Scene) {
  const seedsOf: Record<string, readonly string[]> = { b: ['a'], c: seeds };
  const node = (name: string) => ({ limits: { eventSlots: 32 }, seeds: seedsOf[name] ?? [] });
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
const everywhere = (time: number) => [[time], [time], [time]];

describe.each([9, 100])('after %i events, an event follows them all', (history) => {
  it.each<[string, Omit<Scene, 'history'>]>([
    ['the seeds are tried', { seeds: ['a', 'b'], start: claim }],
    ['one seed is silent', { seeds: ['silent', 'a'], start: claim }],
    ['a join runs', { start: claimDuringJoin(['a']) }],
    ['a join has a silent address', { start: claimDuringJoin(['silent', 'a']) }],
    ['a join overtakes the seeds', { seeds: ['silent'], start: claimDuringJoin(['a']) }],
  ])('if it is emitted while %s', async (_, scene) => {
    const { boot, times } = await clusterOf({ history, ...scene });
    expect(await boot(1_000)).toEqual({ time: history + 1 });
    expect(await times()).toEqual(everywhere(history + 1));
  });
});

describe('an event of a node that is alone', () => {
  it.each<[string, number, Omit<Scene, 'history'>]>([
    ['it has no seeds', 100, { start: claim }],
    ['its seeds are down', 11_000, { seeds: ['silent'], start: claim }],
    ['its join fails', 11_000, { start: claimDuringJoin(['silent']) }],
  ])('keeps its time if %s', async (_, withinMs, scene) => {
    const { cluster, boot, times } = await clusterOf({ history: 9, ...scene });
    expect(await boot(withinMs)).toEqual({ time: 1 });
    await cluster.until(cluster.node('a').join(['c']));
    expect(await times()).toEqual(everywhere(1));
  });

  it.each([
    [28, 1],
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

  it('does not wait for a second join', async () => {
    const start = claimDuringJoin(['silent']);
    const { cluster, boot } = await clusterOf({ history: 0, start });
    await boot(11_000);
    expect(await cluster.until(start(cluster.node('c')), { withinMs: 1 })).toEqual({ time: 2 });
  });
});

describe('events that wait for the first join', () => {
  it.each([
    ['stop', { value: { time: 1 } }],
    ['leave', { value: { time: 1 } }],
    ['shutdown', { reason: { code: 'ERR_STATE' } }],
  ] as const)('settle at a %s', async (end, outcome) => {
    const { cluster, boot } = await clusterOf({ history: 0, seeds: ['silent'] });
    await boot(100);
    const node = cluster.node('c');
    const ended = Promise.allSettled([claim(node), node[end]()]);
    expect((await cluster.until(ended, { withinMs: 5_000 }))[0]).toMatchObject(outcome);
  });

  it('are sent in order, up to a limit', async () => {
    const start = (node: FolkmootNode) =>
      Promise.allSettled(Array.from({ length: 1_025 }, () => claim(node)));
    const { boot } = await clusterOf({ history: 0, seeds: ['a'], start });
    expect(await boot(1_000)).toMatchObject([
      ...Array.from({ length: 1_024 }, (_, index) => ({ value: { time: index + 1 } })),
      { reason: { code: 'ERR_OVERLOAD', details: { eventsWaitingMax: 1_024 } } },
    ]);
  });
});
