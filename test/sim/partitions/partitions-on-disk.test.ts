/** Partitions whose data lies on disks: restarts of all servers, lost and full disks, and what the operator sees. */
// @module-tag long

import { setTimeout as pause } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';

import { Deferred } from '../../../src/utils/deferred.ts';
import { readinessOf } from '../../../src/registry/index.ts';
import { diskOf as diskIn } from '../../../src/registry/partitions/agreement/agreement.ts';
import { parseNote } from '../../../src/registry/partitions/local/disk-note.ts';
import { settleMs } from '../../../src/registry/partitions/local/local-partitions.ts';
import { diskCluster } from '../../support/partitions/disk-cluster.ts';
import type { DiskSetting } from '../../support/partitions/disk-cluster.ts';

const abc = ['a', 'b', 'c'];
const abcd = [...abc, 'd'];
const allWell = { 'no-holder': 0, 'under-replicated': 0, stuck: 0, moving: 0 };

describe('after a stop and start of all servers', () => {
  it.each(['abcd', 'dcba'])('the holders have every record, in the order %s', async (order) => {
    const { cluster, write, stop, restart, expectKept } = await diskCluster({ nodes: abcd });
    write('confirmed');
    await stop(abcd);
    await restart(order);
    await cluster.run(5_000);
    expectKept('confirmed');
  });

  it('a program without stored loses nothing while it loads its files', async () => {
    const setting: DiskSetting = { nodes: abcd, tellsStored: false };
    const { cluster, all, read, write, stop, restart } = await diskCluster(setting);
    write('confirmed');
    await stop(abcd);
    const loaded = new Deferred();
    setting.open = (name) => 'cd'.includes(name) && loaded.promise;
    await restart('cdab');
    loaded.resolve();
    await cluster.run(10_000);
    expect(all.filter((one) => abcd.every((name) => read(name, one).length === 0))).toEqual([]);
  });

  it.each([true, false])(
    'a stop during loading loses nothing (stored: %s)',
    async (tellsStored) => {
      const setting: DiskSetting = { nodes: ['a', 'b'], copies: 1, tellsStored };
      const { cluster, all, read, write, stop, restart } = await diskCluster(setting);
      write('confirmed');
      await stop('ab');
      setting.open = (name, signal) => name === 'b' && pause(7_000, undefined, { signal });
      await restart('ba');
      await cluster.stop('b', { timeoutMs: 60_000 });
      const having = (names: string[]) =>
        all.filter((one) => names.some((n) => read(n, one).length));
      expect(having(tellsStored ? ['a'] : ['a', 'b'])).toEqual(all);
    },
  );

  it('a changed count is refused', async () => {
    const { cluster, at } = await diskCluster({ nodes: ['a'] });
    const own = (count: number, disk: object) =>
      cluster.call('a', () => {
        const calls = { acquire() {}, sync() {}, release() {}, note: undefined, saveNote() {} };
        return at('a')
          .registry.partitions('other', { count })
          .own({ ...calls, ...disk });
      });
    await expect(own(8, { stored: [3, 11] })).rejects.toThrow(/count is 8.* has partition 11/);
    await expect(own(24, { stored: [3], storedCount: 12 })).rejects.toThrow(/with count 12/);
    await expect(own(8, { stored: ['3.log'] })).rejects.toThrow(/stored/);
    await expect(own(8, { stored: [], sync: false })).rejects.toThrow(/sync/);
  });

  it.each([
    ['sync', {}],
    ['stored', { sync() {} }],
    ['saveNote', { sync() {}, stored: [] }],
    ['note', { sync() {}, stored: [], saveNote() {} }],
  ])('a program that leaves out %s is refused at its first start', async (option, given) => {
    const { cluster, at } = await diskCluster({ nodes: ['a'] });
    const options = { acquire() {}, release() {}, ...given } as never;
    const own = () => at('a').registry.partitions('other', { count: 8 }).own(options);
    await expect(cluster.call('a', own)).rejects.toMatchObject({ details: { option } });
  });
});

describe('a partition that must not start empty', () => {
  const ifNew = () => ({ startEmpty: 'if-new' }) as const;

  it('starts in a new cluster, however slowly the servers create it', async () => {
    const open = (name: string) => pause(name === 'a' ? 10 : 1_000);
    const { cluster, calls, status } = await diskCluster({ nodes: abcd, own: ifNew, open });
    await cluster.run(10_000);
    expect(status('a').counts).toEqual(allWell);
    expect(calls.filter((call) => call.endsWith('lost'))).toEqual([]);
  });

  it('waits for its data if a fresh server starts first, and that server is not ready', async () => {
    const setting: DiskSetting = { nodes: abc, own: ifNew };
    const { cluster, at, write, stop, restart, status, expectKept } = await diskCluster(setting);
    write('confirmed');
    await stop(abc);
    cluster.add('fresh');
    await cluster.run(30_000);
    expect(status('fresh').counts).toEqual({ ...allWell, 'no-holder': 12 });
    expect(readinessOf(at('fresh').registry).status).toBe('starting');
    setting.own = (name) => (name === 'a' ? { startEmpty: 'never' } : ifNew());
    await restart('a');
    expect(status('fresh').counts['no-holder']).toBe(12);
    await restart('bc');
    await cluster.run(5_000);
    expectKept('confirmed');
  });

  it('waits by default, also at servers that have handed everything over, and says so', async () => {
    const setting: DiskSetting = { nodes: abcd };
    const { cluster, write, stop, restart, status, warnings, expectKept } =
      await diskCluster(setting);
    write('confirmed');
    await stop(abcd);
    await restart('ab');
    await cluster.run(60_000);
    expect(status('a').counts['no-holder']).toBe(12);
    expect(warnings.filter(({ text }) => text.includes('wait for their data'))).toHaveLength(2);
    await restart('cd');
    await cluster.run(5_000);
    expectKept('confirmed');
  });

  it('has no holder after the loss of all its copies, until an operator gives it up', async () => {
    const { cluster, all, calls, warnings, holdersOf, status, noteOf } = await diskCluster({
      nodes: abcd,
      own: ifNew,
    });
    const doomed = all.filter((one) => holdersOf(one).every((name) => 'cd'.includes(name)));
    expect(doomed).not.toEqual([]);
    // One copy of two goes on if its witness is left.
    const { rows, nodes } = parseNote('note', noteOf('a'));
    const isAway = (member: string): boolean => 'cd'.includes(nodes.get(diskIn(member))!);
    const waiting = all.filter((one) => rows.get(one)!.group.filter(isAway).length === 2);
    expect(waiting.length).toBeGreaterThan(doomed.length);
    for (const name of 'cd') cluster.crash(name);
    await cluster.run(120_000);
    expect(status('a').counts).toEqual({ ...allWell, 'no-holder': waiting.length });
    expect(status('a').partitions[doomed[0]!]?.reason).toMatch(/no running server has a copy/);
    expect(warnings).toContainEqual(
      expect.objectContaining({ text: 'partitions have lost their last copy', partitions: doomed }),
    );
    calls.length = 0;
    expect(await cluster.call('b', (app) => app.partitions.giveUp())).toEqual(waiting);
    await cluster.run(5_000);
    expect(status('a').counts).toEqual(allWell);
    // Both owners of a partition start it.
    expect(calls.filter((call) => call.endsWith('lost'))).toHaveLength(2 * doomed.length);
  });
});

describe('a server with a full disk', () => {
  it('gives way to the next, is shown as stuck, and gets its share when it has room', async () => {
    const setting: DiskSetting = { nodes: abc };
    const { cluster, at, write, status, expectKept, diskOf } = await diskCluster(setting);
    write('confirmed');
    setting.open = (name) => name === 'd' && Promise.reject(new Error('ENOSPC: no space'));
    cluster.add('d');
    await cluster.run(2_000);
    const stoppedAt = cluster.now;
    await cluster.stop('a');
    expect(cluster.now - stoppedAt).toBeLessThan(20_000);
    expectKept('confirmed');
    const stuck = status('b').partitions.filter(({ conditions }) => conditions.includes('stuck'));
    expect(new Set(stuck.map(({ reason }) => reason))).toEqual(
      new Set(['acquire fails with ENOSPC on d, which gives way']),
    );
    expect(readinessOf(at('d').registry).status).toBe('starting');
    setting.open = undefined;
    await cluster.run(40_000);
    expect(diskOf('d').size).toBe(stuck.length);
    expect(status('b').counts).toEqual(allWell);
    expect(readinessOf(at('d').registry).status).toBe('ready');
    expectKept('confirmed');
  });
});

describe('an outage that turns most servers critical', () => {
  it('moves nothing, also while they recover one by one and one restarts', async () => {
    const nodes = [...abcd, 'e', 'f'];
    const service = { checks: [{ name: 'db', ttlMs: 3_600_000 }] };
    const { cluster, calls, write, expectKept } = await diskCluster({ nodes, service, count: 36 });
    const report = async (names: Iterable<string>, status: 'passing' | 'critical', gapMs = 0) => {
      for (const name of names) {
        await cluster.call(name, (app) => app.registration.report('db', status));
        await cluster.run(gapMs);
      }
    };
    await report(nodes, 'passing');
    await cluster.run(10_000);
    write('confirmed');
    calls.length = 0;
    await report(nodes, 'critical', 1_600);
    cluster.crash('a');
    cluster.restart('a');
    await cluster.run(60_000);
    await report(nodes, 'passing', 1_600);
    await cluster.run(20_000);
    expect(new Set(calls)).toEqual(new Set(['a acquire holders']));
    expectKept('confirmed');
  });
});

describe('a planned restart', () => {
  const threeCopies = { nodes: [...abc, 'd'], copies: 3 };

  it('keeps the files, moves nothing, and holds back the next stop until it is over', async () => {
    const { cluster, calls, write, status, expectKept } = await diskCluster(threeCopies);
    const canStop = () => status('b').servers.map((one) => `${one.node} ${one.canStop}`);
    write('confirmed');
    calls.length = 0;
    await cluster.call('a', (app) => app.partitions.planRestart());
    await cluster.stop('a');
    await cluster.run(40_000);
    expect(canStop()).toEqual(['b false', 'c false', 'd false']);
    write('meanwhile');
    cluster.restart('a');
    await cluster.run(5_000);
    expect(new Set(calls)).toEqual(new Set(['a acquire holders']));
    expect(canStop()).toEqual(['a true', 'b true', 'c true', 'd true']);
    expectKept('meanwhile', 3);
  });

  it('ends when the server stays away for too long', async () => {
    const { cluster, write, expectKept } = await diskCluster(threeCopies);
    write('confirmed');
    await cluster.call('a', (app) => app.partitions.planRestart({ withinMs: 20_000 }));
    await cluster.stop('a');
    await cluster.run(25_000);
    expectKept('confirmed', 3);
  });

  it.each([1, 2])('hands over if the other copies are no quorum (copies: %i)', async (copies) => {
    const { cluster, write, expectKept } = await diskCluster({ nodes: abc, copies });
    write('confirmed');
    await cluster.call('a', (app) => app.partitions.planRestart());
    await cluster.stop('a');
    expectKept('confirmed', copies);
  });
});

describe('a rolling deploy', () => {
  it('waits until the new server has its first partitions', async () => {
    const setting: DiskSetting = { nodes: ['a', 'b'] };
    const { cluster, at, status } = await diskCluster(setting);
    const copied = new Deferred();
    setting.open = () => copied.promise;
    cluster.add('c');
    await cluster.run(5_000);
    expect(readinessOf(at('c').registry).status).toBe('starting');
    expect(status('a').counts.moving).toBeGreaterThan(0);
    copied.resolve();
    // It syncs once more when the old holders have handed over.
    await cluster.run(500 + 2 * settleMs);
    expect(readinessOf(at('c').registry).status).toBe('ready');
  });

  it.each([3, 1])('changes copies from 2 to %i', async (copies) => {
    const setting: DiskSetting = { nodes: abcd };
    const { cluster, write, stop, restart, status, expectKept } = await diskCluster(setting);
    write('confirmed');
    setting.copies = copies;
    for (const name of abcd) {
      await stop(name);
      await restart(name);
      expect(status(name).copies).toBe(name === 'd' ? copies : Math.max(2, copies));
    }
    await cluster.run(5_000);
    expectKept('confirmed', copies);
  });
});

it('a second instance on a node takes its share of the copies', async () => {
  const { cluster, status } = await diskCluster({ nodes: abc, copies: 3 });
  await cluster.call('a', async ({ registry }) => {
    const calls = { acquire() {}, sync() {}, release() {}, saveNote() {} };
    const partitions = registry.partitions('log', { count: 12, copies: 3 });
    await partitions.own({ ...calls, id: 'second', stored: [], note: undefined });
    await registry.register('log', { id: 'second', port: 81 });
  });
  await cluster.run(10_000);
  const { servers, counts } = status('b');
  const [first = 0, second = 0] = servers.map(({ holds }) => holds);
  expect([first + second, second > 0, counts.moving]).toEqual([12, true, 0]);
});

it.each([2, 3])(
  'second instances on all nodes at once take over one of %i copies at a time',
  async (copies) => {
    const { cluster, status } = await diskCluster({ nodes: abc, copies });
    const sources: number[] = [];
    const started = abc.map((name) =>
      cluster.call(name, async ({ registry }) => {
        await registry.partitions('log', { count: 12, copies }).own({
          id: 'second',
          stored: [],
          note: undefined,
          acquire: (_, { from }) => sources.push(from.length),
          sync() {},
          release() {},
          saveNote() {},
        });
        await registry.register('log', { id: 'second', port: 81, weight: 1_000 });
      }),
    );
    await Promise.all(started);
    await cluster.run(20_000);
    expect(Math.min(...sources)).toBeGreaterThanOrEqual(copies - 1);
    const { servers, counts } = status('b');
    const holds = servers.flatMap((one) => (one.id === 'second' ? one.holds : []));
    expect([holds.reduce((a, b) => a + b), counts]).toEqual([12 * copies, allWell]);
  },
);

it('a server warns at its start if `stored` leaves out a partition that its note has', async () => {
  const { cluster, diskOf, restart, warnings } = await diskCluster({ nodes: abc, copies: 3 });
  cluster.crash('a');
  await restart('a');
  expect(warnings).toEqual([]);
  cluster.crash('a');
  diskOf('a').delete(3);
  await restart('a');
  const text = expect.stringContaining('list empty partitions too');
  expect(warnings).toMatchObject([{ partitions: [3], text }]);
});

describe('a stray claim', () => {
  it.each(['8.1.g.g', '8.1.b_D.g', 'a copy of the claim of c'])(
    'stops no server, and moves nothing: %s',
    async (stray) => {
      const { cluster, at, write, stop, restart, status, expectKept } = await diskCluster({
        nodes: abc,
      });
      write('confirmed');
      const key = 'folkmoot-partitions';
      const claim = stray.includes('.') ? stray : at('c').registration.instance!.meta[key]!;
      await cluster.call('b', ({ registry }) =>
        registry.register('log', { id: 'probe', port: 81, meta: { [key]: claim } }),
      );
      await cluster.run(1_000);
      await stop('a');
      await restart('a');
      await cluster.run(5_000);
      expectKept('confirmed');
      expect(status('a')).toMatchObject({ counts: allWell, ignored: [{ id: 'probe' }] });
    },
  );
});
