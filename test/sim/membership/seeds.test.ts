/** Seeds and readiness, with whole nodes in virtual time. */
// @module-tag long

import { describe, expect, it } from 'vitest';
import type { FolkmootNode } from '../../../src/index.ts';
import { createSimulation, startCluster } from '../../../src/testing/index.ts';
import type { TestCluster, TestClusterOptions } from '../../../src/testing/index.ts';

const ipOf = (index: number): string => `10.0.${index >> 8}.${index & 0xff}`;
const ips = (count: number): readonly string[] =>
  Array.from({ length: count }, (_, at) => ipOf(at + 1));
const alive = (node: FolkmootNode): number =>
  [...node.members.values()].filter(({ status }) => status === 'alive').length;
const never = (): Promise<never> => new Promise(() => undefined);

function start(options: TestClusterOptions): Promise<TestCluster<undefined>> {
  return startCluster({ ...options, join: false }, () => undefined);
}

async function seedStats(cluster: TestCluster<undefined>, name: string) {
  return (await cluster.call(name, (_, node) => node.stats())).seeds;
}

async function sum(
  cluster: TestCluster<undefined>,
  ...keys: ('lookUps' | 'joins' | 'joinFailures')[]
) {
  let total = 0;
  for (const name of cluster.names) {
    for (const source of await seedStats(cluster, name))
      for (const key of keys) total += source[key];
  }
  return total;
}

/** Virtual ms until the condition holds. */
async function msUntil(cluster: TestCluster<undefined>, condition: () => boolean): Promise<number> {
  const began = cluster.now;
  while (!condition() && cluster.now - began < 300_000) await cluster.run(20);
  return cluster.now - began;
}

function keptLog() {
  const lines: string[] = [];
  const keep = (level: string) => (_: object, text: string) => void lines.push(`${level} ${text}`);
  const logger = {
    debug: keep('debug'),
    info: keep('info'),
    warn: keep('warn'),
    error: keep('error'),
  };
  return { logger, warnings: () => lines.filter((line) => line.startsWith('warn')) };
}

describe('one live seed', () => {
  it('is enough within a second among 100 silent ones', async () => {
    const seeds = ips(101);
    const cluster = await start({
      nodes: 102,
      node: (name) => (name === 'n102' ? { seeds } : {}),
    });
    cluster.crash('n102');
    for (const name of cluster.names.slice(0, 101)) cluster.crash(name);
    cluster.restart('n50');
    cluster.faults.isolate(cluster.names.slice(0, 101).filter((name) => name !== 'n50'));
    cluster.restart('n102');
    await cluster.run(1_000);
    expect(alive(cluster.node('n102'))).toBe(2);
    expect(await msUntil(cluster, () => cluster.node('n102').isReady)).toBeLessThan(1_500);
  });

  it('is enough beside sources that hang, throw, and give unknown names or junk', async () => {
    const failing = (): never => {
      throw new Error('no credentials');
    };
    const seeds = [never, failing, 'nobody', () => ['not an address', 'nobody-else'], 'n1'];
    const cluster = await start({ nodes: 2, node: (name) => (name === 'n2' ? { seeds } : {}) });
    expect(await msUntil(cluster, () => alive(cluster.node('n2')) === 2)).toBeLessThan(100);
    expect(await msUntil(cluster, () => cluster.node('n2').isReady)).toBeLessThan(600);
    await cluster.run(30_000);
    expect(await seedStats(cluster, 'n2')).toMatchObject([
      { source: 'function never', error: 'it has not answered within 30 s' },
      { source: 'function failing', error: 'no credentials', joins: 0 },
      { source: 'nobody', error: 'host nobody: getaddrinfo ENOTFOUND nobody' },
      { source: 'function', failures: [{ text: 'it is no address' }, { address: 'nobody-else' }] },
      { source: 'n1', addresses: ['10.0.0.1:7946'], joins: 1, joinFailures: 0, failures: [] },
    ]);
  });

  it('is tried again within milliseconds, and then less and less often', async () => {
    const asked: number[] = [];
    const cluster = await start({
      nodes: 1,
      node: { seeds: [() => (asked.push(performance.now()), [])] },
    });
    await cluster.run(120_000);
    const gaps = asked.slice(1).map((at, index) => at - (asked[index] ?? 0));
    expect(gaps[0]).toBeLessThanOrEqual(20);
    expect(Math.max(...gaps)).toBeLessThanOrEqual(10_000);
    expect(Math.min(...gaps.slice(-5))).toBeGreaterThanOrEqual(5_000);
    expect(new Set(gaps.slice(-5)).size).toBe(5);
  });
});

describe('healing', () => {
  const islands = async (seedIntervalMs: number | undefined) => {
    const source = { isWhole: false };
    const node = (name: string) => ({
      seedIntervalMs,
      seeds: [() => (source.isWhole ? ips(4) : [name < 'n3' ? 'n1' : 'n3'])],
    });
    const cluster = await start({ nodes: 4, node });
    await cluster.run(600_000);
    expect(cluster.names.map((name) => alive(cluster.node(name)))).toEqual([2, 2, 2, 2]);
    source.isWhole = true;
    return cluster;
  };

  it('makes one cluster of two that have never met', async () => {
    const cluster = await islands(undefined);
    const isOne = () => cluster.names.every((name) => alive(cluster.node(name)) === 4);
    expect(await msUntil(cluster, isOne)).toBeLessThan(76_000);
  });

  it('can be turned off, except for a node that is alone', async () => {
    const cluster = await islands(0);
    const before = await sum(cluster, 'lookUps');
    await cluster.run(600_000);
    expect(await sum(cluster, 'lookUps')).toBe(before);
    cluster.crash('n2');
    expect(await msUntil(cluster, () => cluster.node('n1').members.has('n4'))).toBeLessThan(2_000);
  });

  it('asks soon after a late first join, which may have reached only a part of the cluster', async () => {
    const source = { addresses: [] as string[] };
    const node = (name: string) => (name === 'n1' ? { seeds: [() => source.addresses] } : {});
    const cluster = await start({ nodes: 3, node });
    await cluster.run(60_000);
    source.addresses = ['n2'];
    await msUntil(cluster, () => alive(cluster.node('n1')) === 2);
    source.addresses = ['n2', 'n3'];
    expect(await msUntil(cluster, () => alive(cluster.node('n1')) === 3)).toBeLessThan(200);
  });

  it('asks soon after many members have failed', async () => {
    const cluster = await start({ nodes: 6, node: { seeds: ips(6), seedIntervalMs: 300_000 } });
    await cluster.run(600_000);
    const before = await sum(cluster, 'lookUps');
    cluster.faults.partition(['n1', 'n2', 'n3'], ['n4', 'n5', 'n6']);
    await cluster.run(40_000);
    expect((await sum(cluster, 'lookUps')) - before).toBeGreaterThan(3 * 6);
  });

  it('costs a settled cluster at most one look-up a minute for each node, and no connection', async () => {
    const cluster = await start({ nodes: 12, node: { seeds: [() => ips(12)] } });
    await cluster.run(180_000);
    const [lookUps, dials] = [
      await sum(cluster, 'lookUps'),
      await sum(cluster, 'joins', 'joinFailures'),
    ];
    await cluster.run(300_000);
    expect((await sum(cluster, 'lookUps')) - lookUps).toBeLessThanOrEqual(5 * 12);
    expect((await sum(cluster, 'lookUps')) - lookUps).toBeGreaterThanOrEqual(4 * 12);
    expect(await sum(cluster, 'joins', 'joinFailures')).toBe(dials);
  });

  it('leaves a seed that stays dead to a few members at a time', async () => {
    const cluster = await start({ nodes: 24, node: { seeds: [ipOf(1), ipOf(200)] } });
    await cluster.run(180_000);
    const before = await sum(cluster, 'joinFailures');
    await cluster.run(300_000);
    const dials = (await sum(cluster, 'joinFailures')) - before;
    expect(dials).toBeGreaterThan(5);
    expect(dials).toBeLessThan(1.5 * 5 * 8);
  });

  it('is not delayed by the names of earlier deployments', () => {
    const sim = createSimulation({
      seed: 1,
      nodes: 4,
      checks: 'none',
      trace: 'off',
      eventsKept: 0,
    });
    for (let pod = 0; pod < 200; pod += 4) {
      const ids = [0, 1, 2, 3].map((more) => `old-${pod + more}`);
      for (const id of ids) sim.start({ id, via: ['n1'] });
      sim.run(3_000);
      for (const id of ids) sim.crash(id);
      sim.run(7_000);
    }
    sim.faults.partition(['n1', 'n2'], ['n3', 'n4']);
    sim.run(180_000);
    sim.faults.heal();
    expect(sim.runUntil(() => sim.node('n1').statusOf('n3') === 'alive')).toBeLessThan(60_000);
  });
});

describe('a node is ready', () => {
  it('at once without seeds', async () => {
    const cluster = await startCluster({ nodes: 1, join: false }, (node) => node.isReady);
    expect(cluster.apps.get('n1')).toBe(true);
  });

  it('only with all members of its cluster, though it meets other newcomers first', async () => {
    for (const seed of [1, 2, 3, 4, 5]) {
      const cluster = await startCluster(
        { nodes: 12, seed, join: false, node: { seeds: [() => ips(12)] } },
        (node) => ({ knew: node.ready().then(() => [...node.members.keys()]) }),
      );
      await cluster.settle({ quietMs: 0 });
      const newcomers = cluster.names.slice(1);
      await Promise.all(newcomers.map(async (name) => cluster.crash(name)));
      for (const name of newcomers) cluster.restart(name);
      await cluster.run(3_000);
      expect(cluster.apps.size).toBe(12);
      for (const { knew } of cluster.apps.values())
        expect(await cluster.until(knew)).toContain('n1');
    }
  });

  it('as the first when its seeds refuse, or do not exist', async () => {
    const cluster = await start({ nodes: 1, node: { seeds: ['n1', 'n1:1', 'nobody', () => []] } });
    expect(await msUntil(cluster, () => cluster.node('n1').isReady)).toBeLessThan(100);
  });

  it.each([
    ['fails', () => Promise.reject(new Error('503'))],
    ['hangs', never],
  ])('as the first only after a stream timeout if its source %s', async (_, source) => {
    const cluster = await start({ nodes: 1, node: { seeds: [source] } });
    expect(await msUntil(cluster, () => cluster.node('n1').isReady)).toBeCloseTo(10_000, -3);
  });

  it('never while a cluster refuses it, and its log says why once', async () => {
    const { logger, warnings } = keptLog();
    const node = (name: string) => ({
      encryptKey: new Uint8Array(16).fill(name === 'n1' ? 1 : 2),
      ...(name === 'n2' && { seeds: [ipOf(1)], logger }),
    });
    const cluster = await start({ nodes: 2, node });
    await cluster.run(120_000);
    expect(cluster.node('n2').isReady).toBe(false);
    expect(warnings()).toEqual(['warn a seed could not be joined']);
  });

  it('with minMembers, and stays so when they go', async () => {
    const source = { addresses: ips(2) };
    const node = (name: string) => ({
      minMembers: 3,
      seeds: [() => (name === 'n3' && source.addresses.length < 3 ? [] : source.addresses)],
    });
    const cluster = await start({ nodes: 3, node });
    await cluster.run(60_000);
    expect(cluster.names.map((name) => cluster.node(name).isReady)).toEqual([false, false, false]);
    source.addresses = ips(3);
    await cluster.call('n1', (_, one) => one.ready(), { withinMs: 11_000 });
    cluster.crash('n3');
    await cluster.run(10_000);
    expect(cluster.node('n1').isReady).toBe(true);
  });

  it('never if it is stopped first, and ready() then rejects with ERR_STATE', async () => {
    const cluster = await start({ nodes: 1, node: { minMembers: 2 } });
    const stopped = cluster.call('n1', (_, node) => Promise.all([node.ready(), node.stop()]));
    await expect(stopped).rejects.toMatchObject({ code: 'ERR_STATE' });
  });
});

describe('a warning about strangers', () => {
  it.each([
    ['is given once for names and functions', { seeds: ['n1', () => []] }, 1],
    ['is not given for addresses', { seeds: [ipOf(1)] }, 0],
    ['is not given with a label', { seeds: ['n1'], label: 'shop' }, 0],
    ['is not given with a key', { seeds: ['n1'], encryptKey: new Uint8Array(16) }, 0],
  ])('%s', async (_, options, count) => {
    const { logger, warnings } = keptLog();
    await (await start({ nodes: 1, node: { ...options, logger } })).run(120_000);
    expect(warnings()).toEqual(Array(count).fill(expect.stringContaining('a label or a key')));
  });
});

describe('a stranger at the address of a failed member', () => {
  // Within the first 30 s a failed member still gets gossip; later it is only dialled.
  it.each([1_000, 40_000])(
    'exchanges no members with the cluster, %i ms after the death',
    (afterMs) => {
      const sim = createSimulation({ seed: 1, checks: 'none', trace: 'off' });
      sim.start({ id: 'shop-1' });
      for (const id of ['shop-2', 'shop-3']) sim.start({ id, via: ['shop-1'] });
      sim.start({ id: 'mail-1' });
      sim.run(10_000);
      const { ip } = sim.node('shop-2').address;
      sim.crash('shop-2');
      sim.run(afterMs);
      sim.restart('shop-2', { ip: '10.9.9.9', via: [] });
      sim.crash('shop-2');
      sim.start({ id: 'mail-2', ip, via: ['mail-1'] });
      for (let round = 0; round < 120; round += 1) {
        sim.setTags('shop-1', { round: String(round) });
        sim.run(1_000);
      }
      const known = (id: string) => [...sim.node(id).members.keys()].toSorted();
      expect(known('mail-2')).toEqual(['mail-1', 'mail-2']);
      expect(known('shop-1')).toEqual(['shop-1', 'shop-2', 'shop-3']);
    },
  );
});

describe('a stop', () => {
  it.each([
    [1, 0, 10],
    [30, 0, 200],
    [30, 0.2, 200],
    [80, 0, 5_000],
  ])(
    'among %i with a loss rate of %f takes at most %i ms, and all see a leave',
    async (nodes, lossRate, ms) => {
      const cluster = await start({ nodes, node: { seeds: [ipOf(1)] } });
      await cluster.settle();
      cluster.faults.network({ lossRate });
      const began = cluster.now;
      await cluster.call('n1', (_, node) => node.stop());
      expect(cluster.now - began).toBeLessThanOrEqual(ms);
      await cluster.run(3_000);
      const seen = cluster.names
        .slice(1)
        .map((name) => cluster.node(name).members.get('n1')?.status);
      expect(seen).toEqual(Array(nodes - 1).fill('left'));
    },
  );
});
