/** A minority of a partition's copies waits, says for whom, and goes on as soon as it can. */

import { setTimeout as pause } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';

import { readinessOf } from '../../../src/registry/index.ts';
import { diskCluster } from '../../support/partitions/disk-cluster.ts';
import type { DiskSetting } from '../../support/partitions/disk-cluster.ts';
import { nodeOf } from '../../support/partitions/partitioned-cluster.ts';

const abc = ['a', 'b', 'c'];
const command = 'folkmoot partitions -give-up=log';

describe('a new cluster', () => {
  it('is not ready with too few servers, says how many it needs, and forms when they come', async () => {
    const { cluster, at, status, warnings } = await diskCluster({ nodes: ['a'], copies: 3 });
    await cluster.run(15_000);
    const text = `a new cluster needs 3 servers, and has 1: start more, or run ${command}`;
    expect(readinessOf(at('a').registry).status).toBe('starting');
    expect(status('a').partitions[0]?.reason).toContain(text);
    expect(warnings.map((one) => one.text)).toEqual([expect.stringContaining(text)]);
    for (const name of 'bc') cluster.add(name);
    await cluster.run(5_000);
    expect(abc.map((name) => readinessOf(at(name).registry).isReady)).toEqual([true, true, true]);
  });

  it('finishes after a power loss in its first acquire, when most founders are back', async () => {
    const setting: DiskSetting = { nodes: abc, copies: 3, open: () => pause(60_000) };
    const { cluster, all, diskOf, restart, status, expectKept, write } = await diskCluster(setting);
    for (const name of abc) cluster.crash(name, { host: true });
    for (const name of abc) diskOf(name).set(0, new Set());
    setting.open = undefined;
    await restart('a');
    expect(status('a').partitions.map(({ awaited }) => awaited)).toEqual(all.map(() => ['b', 'c']));
    await restart('b');
    expect(status('a').counts['no-holder']).toBe(0);
    await restart('c');
    write('confirmed');
    expectKept('confirmed', 3);
  });
});

it.for([
  { copies: 3, nodes: [...abc, 'd', 'e'] },
  { copies: 2, nodes: abc },
])(
  'servers that plan a restart at each stop can be replaced under new names, with $copies copies',
  async ({ copies, nodes }) => {
    const { cluster, write, expectKept } = await diskCluster({ nodes, copies, count: 8 });
    write('confirmed');
    for (const name of nodes) {
      cluster.add(`${name}2`);
      await cluster.run(8_000);
      const error = await cluster.call(name, async ({ partitions, registry }) => {
        await partitions.planRestart({ withinMs: 60_000 });
        return registry.stop();
      });
      expect(error).toBeUndefined();
      await cluster.stop(name);
      await cluster.run(3_000);
    }
    await cluster.run(70_000);
    expectKept('confirmed', copies);
  },
);

it.for([1, 10, 100].flatMap((syncMs) => [0, 20, 300].map((gapMs) => ({ syncMs, gapMs }))))(
  'the last server goes on if the other two stop $gapMs ms apart, and a sync takes $syncMs ms',
  async ({ syncMs, gapMs }) => {
    const own = () => ({ sync: () => pause(syncMs) });
    const { cluster, at, all } = await diskCluster({ nodes: abc, copies: 3, own });
    await cluster.play({ steps: [{ kind: 'stop', node: 'b' }] });
    await cluster.run(gapMs);
    await cluster.stop('c');
    await cluster.run(30_000);
    expect(all.filter((partition) => !at('a').partitions.holds(partition))).toEqual([]);
  },
);

it.for([1, 10, 100])(
  'two holders go on if the third crashes as soon as a fourth server has stopped, and a sync takes %i ms',
  async (syncMs) => {
    const own = () => ({ sync: () => pause(syncMs) });
    const { cluster, at, all } = await diskCluster({ nodes: [...abc, 'd'], copies: 3, own });
    await cluster.call('d', ({ registry }) => registry.stop());
    cluster.crash('c', { host: true });
    await cluster.stop('d');
    await cluster.run(60_000);
    expect(all.filter((partition) => !at('a').partitions.holds(partition))).toEqual([]);
  },
);

describe('a server with an unused disk', () => {
  it('is ready only when the next server can be killed', async () => {
    const setting: DiskSetting = { nodes: abc, copies: 3 };
    const { cluster, write, expectKept } = await diskCluster(setting);
    write('confirmed');
    // These copies need no network, so a server would otherwise have finished before anybody misses the dead one.
    setting.open = () => pause(1_000);
    for (const name of abc) {
      cluster.crash(name);
      cluster.add(`${name}2`);
      await cluster.until(() => {
        const app = cluster.apps.get(`${name}2`);
        return app !== undefined && readinessOf(app.registry).isReady;
      });
    }
    expectKept('confirmed', 3);
  });

  it.for([0, 3_000])(
    'is ready only when the others have replaced a server that died %i ms before its start',
    async (gapMs) => {
      const setting: DiskSetting = { nodes: abc, copies: 3, count: 16 };
      const { cluster, write, expectKept } = await diskCluster(setting);
      write('confirmed');
      for (const name of abc) {
        cluster.add(`${name}2`);
        await cluster.until(() => {
          const app = cluster.apps.get(`${name}2`);
          return app !== undefined && readinessOf(app.registry).isReady;
        });
        cluster.crash(name);
        await cluster.run(gapMs);
      }
      await cluster.run(30_000);
      expectKept('confirmed', 3);
    },
  );

  it.for([
    { how: 'fails', open: () => Promise.reject(new Error('the disk is full')) },
    { how: 'hangs', open: (signal: AbortSignal) => pause(86_400_000, undefined, { signal }) },
  ])('becomes ready although another owner $how to replace a copy', async ({ open }) => {
    const setting: DiskSetting = { nodes: [...abc, 'd'], copies: 3, count: 32 };
    const { cluster, at, all, holdersOf } = await diskCluster(setting);
    setting.open = (name, signal) => (name === 'b' ? open(signal) : undefined);
    cluster.crash('a');
    cluster.add('e');
    await cluster.until(() => cluster.apps.has('e') && readinessOf(at('e').registry).isReady, {
      withinMs: 90_000,
    });
    expect(all.some((partition) => holdersOf(partition).length < 3)).toBe(true);
  });
});

describe('with three copies', () => {
  it('a replaced copy that is back from a cut completes no quorum on the smaller side of the next', async () => {
    const setting = { nodes: [...abc, 'd', 'e'], copies: 3, count: 16 };
    const { cluster, at, all } = await diskCluster(setting);
    const confirms = (side: string, partition: number): boolean => {
      const asked = at(side[0]!).partitions.holdersOfPartition(partition).map(nodeOf);
      const quorums = asked
        .filter((name) => side.includes(name) && at(name).partitions.holds(partition))
        .map((name) => at(name).partitions.quorumOf(partition, asked));
      return quorums.length >= Math.max(2, ...quorums);
    };
    cluster.faults.isolate(['a']);
    await cluster.run(30_000);
    cluster.faults.heal();
    cluster.faults.isolate(['d', 'e']);
    for (let ms = 0; ms < 10_000; ms += 100) {
      expect(all.filter((one) => confirms('abc', one) && confirms('de', one))).toEqual([]);
      await cluster.run(100);
    }
    expect(all.filter((one) => !confirms('bac', one) && !confirms('de', one))).toEqual([]);
  });

  it('an owner without a copy names the servers for which the last copy waits', async () => {
    const setting = { nodes: abc, copies: 3, count: 1 };
    const { cluster, warnings } = await diskCluster(setting);
    for (const name of 'bc') cluster.crash(name);
    await cluster.run(45_000);
    warnings.length = 0;
    cluster.add('d');
    await cluster.run(20_000);
    expect(warnings.at(-1)?.text).toContain('bring back the disk of b or c');
  });

  it('the last copy waits, names the others, and serves again when one returns', async () => {
    const { cluster, at, status, warnings, restart } = await diskCluster({ nodes: abc, copies: 3 });
    cluster.crash('b');
    await cluster.run(5_000);
    expect(at('a').partitions.quorumOf(0, ['a', 'c'])).toBe(2);
    cluster.crash('c');
    await cluster.run(45_000);
    const text = `bring back the disk of b or c, or accept the loss with ${command}`;
    expect([at('a').partitions.holds(0), at('a').partitions.quorumOf(0, ['a'])]).toEqual([
      false,
      2,
    ]);
    expect(readinessOf(at('a').registry).status).toBe('starting');
    expect(status('a').partitions[0]).toMatchObject({
      conditions: ['no-holder'],
      awaited: ['b', 'c'],
      reason: expect.stringContaining(text),
    });
    expect(warnings.at(-1)?.text).toBe(`partitions wait for their data: ${text}`);
    await restart('b');
    expect(status('a').counts['no-holder']).toBe(0);
    expect(readinessOf(at('a').registry).status).toBe('ready');
  });

  it.for([
    { resting: 'ab', dead: '' },
    { resting: 'a', dead: 'b' },
  ])('the partitions move if two holders are in maintenance or dead: %j', async (scenario) => {
    const setting = { nodes: [...abc, 'd', 'e'], copies: 3 };
    const { cluster, all, holdersOf, read, write } = await diskCluster(setting);
    write('confirmed');
    for (const name of scenario.resting) {
      await cluster.call(name, ({ registry }) => registry.maintenance(true));
    }
    for (const name of scenario.dead) cluster.crash(name);
    await cluster.run(25_000);
    expect(all.map((one) => holdersOf(one).sort().join(''))).toEqual(all.map(() => 'cde'));
    expect(all.flatMap((one) => read('e', one))).toEqual(all.map(() => 'confirmed'));
  });

  it('a new server replaces a dead one beside a holder in maintenance', async () => {
    const { cluster, at, holdersOf } = await diskCluster({ nodes: abc, copies: 3, count: 1 });
    await cluster.call('a', ({ registry }) => registry.maintenance(true));
    cluster.crash('b');
    await cluster.run(25_000);
    expect(await cluster.call('c', ({ partitions }) => partitions.giveUp())).toEqual([]);
    cluster.add('d');
    await cluster.run(10_000);
    expect(holdersOf(0).sort()).toEqual(['c', 'd']);
    expect(['c', 'd'].map((name) => at(name).partitions.quorumOf(0, ['c', 'd']))).toEqual([2, 2]);
  });

  it('a server that has stopped breaks the tie after another has died', async () => {
    const { cluster, all, holdersOf, restart } = await diskCluster({ nodes: abc, copies: 3 });
    await cluster.stop('a');
    await cluster.run(20_000);
    cluster.crash('b');
    await cluster.run(30_000);
    await restart('a');
    expect(all.map((one) => holdersOf(one).sort().join(''))).toEqual(all.map(() => 'ac'));
  });

  it('the last server goes on when the others have stopped one by one, and they fetch nothing back', async () => {
    const { cluster, all, at, stop } = await diskCluster({ nodes: abc, copies: 3 });
    const states: string[] = [];
    at('b').partitions.transition$.subscribe(({ to }) => states.push(to));
    await stop('ab');
    await cluster.run(20_000);
    expect(states).toContain('dormant');
    expect(states).not.toContain('acquiring');
    expect(all.filter((one) => at('c').partitions.holds(one))).toEqual(all);
  });

  it('all disks resume after a server has slept through the hand-over of its whole group', async () => {
    const setting = { nodes: [...abc, 'd'], copies: 3 };
    const { cluster, stop, restart, write, expectKept } = await diskCluster(setting);
    cluster.faults.pause('d', 60_000);
    await cluster.run(30_000);
    await stop('ca');
    write('confirmed');
    await cluster.run(45_000);
    cluster.crash('d');
    await restart('acd');
    await cluster.run(20_000);
    expectKept('confirmed', 3);
  });

  it('disks whose notes of version 1 remember different groups go on with all records', async () => {
    const nodes = [...abc, 'd'];
    const setting: DiskSetting = { nodes, copies: 3 };
    const { cluster, all, diskOf, restart, expectKept } = await diskCluster(setting);
    for (const name of nodes) cluster.crash(name);
    for (const one of all) {
      for (const name of nodes) diskOf(name).set(one, new Set(name === 'b' ? ['confirmed'] : []));
    }
    const remembered: Record<string, string> = { a: 'ab', b: 'bd', c: 'bc', d: 'abcd' };
    const memberOf = (name: string): string => JSON.stringify([name, 'log']);
    setting.own = (name) => {
      const members = Array.from(remembered[name]!, memberOf);
      const groups = all.map((one) => [one, ...members.keys()]);
      const note = { version: 1, member: memberOf(name), count: all.length, members, groups };
      return { note: JSON.stringify(note) };
    };
    await restart(nodes);
    await cluster.run(10_000);
    expectKept('confirmed', 3);
  });

  it('disks resume under new names', async () => {
    const setting: DiskSetting = { nodes: abc, copies: 3 };
    const { cluster, write, expectKept } = await diskCluster(setting);
    write('confirmed');
    for (const name of abc) cluster.crash(name);
    setting.diskNameOf = (name) => name.charAt(0);
    for (const name of abc) cluster.add(`${name}2`);
    await cluster.run(20_000);
    expectKept('confirmed', 3);
  });

  it('a stop that is allowed during the planned restart of a replaced server leaves holders', async () => {
    const { cluster, status } = await diskCluster({ nodes: [...abc, 'd'], copies: 3, count: 16 });
    const restart = async (name: string): Promise<void> => {
      await cluster.call(name, (app) => app.partitions.planRestart({ withinMs: 600_000 }));
      await cluster.stop(name);
    };
    await restart('a');
    cluster.add('e');
    await cluster.run(30_000);
    const { node = '' } = status('e').servers.find(({ canStop }) => canStop) ?? {};
    await restart(node);
    await cluster.run(15_000);
    expect(status([...cluster.apps.keys()][0]!).counts['no-holder']).toBe(0);
  });

  it('a rolling deploy goes on while some partitions wait', async () => {
    const nodes = [...abc, 'd', 'e'];
    const { cluster, at, status, restart } = await diskCluster({ nodes, copies: 3, count: 16 });
    for (const name of 'de') cluster.crash(name);
    await cluster.run(30_000);
    const waiting = status('a').counts['no-holder'];
    expect(waiting).toBeGreaterThan(0);
    for (const name of abc) {
      await cluster.stop(name);
      await restart(name);
      expect(readinessOf(at(name).registry).status).toBe('ready');
    }
    expect(status('a').counts['no-holder']).toBe(waiting);
  });

  it('sound partitions resume at once beside a thousand lost ones', { tags: 'night' }, async () => {
    const nodes = [...abc, 'd'];
    const { cluster, all, diskOf, wipe, status } = await diskCluster({
      nodes,
      copies: 3,
      count: 4_096,
    });
    const sound = all.filter((one) => diskOf('c').has(one) && diskOf('d').has(one));
    for (const name of nodes) cluster.crash(name);
    for (const name of 'ab') wipe(name);
    for (const name of nodes) cluster.restart(name);
    await cluster.run(3_000);
    const served = status('c').partitions.filter(({ holders }) => holders.length > 0);
    expect(served.map(({ partition }) => partition)).toEqual(sound);
  });

  it(
    'thousands of partitions resume in one round after a restart of all',
    { tags: 'long' },
    async () => {
      const nodes = [...abc, 'd', 'e'];
      const { cluster, status } = await diskCluster({ nodes, copies: 3, count: 4_096 });
      for (const name of nodes) cluster.crash(name);
      for (const name of nodes) cluster.restart(name);
      await cluster.run(2_000);
      expect(status('a').counts['no-holder']).toBe(0);
    },
  );
});

describe('with one copy', () => {
  it.each(['a', 'b'])(
    'one holder goes on if the other, %s, dies before a move is chosen',
    async (dead) => {
      const own = () => ({ sync: () => pause(2_000) });
      const setting: DiskSetting = { nodes: ['a'], copies: 1, own };
      const { cluster, all, at, holdersOf } = await diskCluster(setting);
      cluster.add('b');
      await cluster.until(() => all.some((one) => holdersOf(one).length === 2));
      await cluster.run(500);
      const { partitions } = at(dead === 'a' ? 'b' : 'a');
      const held = all.filter((one) => partitions.holds(one));
      cluster.crash(dead);
      await cluster.run(30_000);
      expect(all.filter((one) => partitions.holds(one))).toEqual(held);
    },
  );

  it('a restored file waits until it is given up, and then has the origin stored', async () => {
    const { cluster, calls, diskOf, restart, expectKept, write } = await diskCluster({
      nodes: abc,
      copies: 1,
    });
    write('confirmed');
    cluster.crash('c');
    await cluster.run(30_000);
    await cluster.stop('b');
    for (const [partition, records] of diskOf('c')) diskOf('b').set(partition, records);
    await restart('b');
    calls.length = 0;
    const givenUp = await cluster.call('b', (app) => app.partitions.giveUp());
    await cluster.run(10_000);
    expect(new Set(givenUp)).toEqual(new Set(diskOf('c').keys()));
    expect(calls.filter((call) => /stored|lost/.test(call))).toEqual(
      givenUp.map(() => 'b acquire stored'),
    );
    expectKept('confirmed', 1);
  });
});

it('a disk without a note, on which only some partitions have a file, ends with all of them served', async () => {
  const setting: DiskSetting = { nodes: ['a'], copies: 1 };
  const { cluster, diskOf, read, wipe, restart, status } = await diskCluster(setting);
  cluster.crash('a');
  wipe('a');
  diskOf('a').set(3, new Set(['confirmed']));
  for (const own of [{ startEmpty: 'always' } as const, {}]) {
    setting.own = () => own;
    await restart('a');
    expect([status('a').counts['no-holder'], read('a', 3)]).toEqual([0, ['confirmed']]);
    cluster.crash('a');
  }
});
