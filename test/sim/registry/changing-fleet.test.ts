/** The registry stays current with its default limits while many services change, or many processes end. */

import { expect, it } from 'vitest';

import { seededRandom, shuffle } from '../../../src/utils/random.ts';
import { createRegistry } from '../../../src/registry/index.ts';
import { createSimulation, startCluster } from '../../../src/testing/index.ts';

const meta = { image: 'i'.repeat(200) };

it('a deregistration reaches all servers within 250 ms while 20 other services change a second', async () => {
  const cluster = await startCluster({ nodes: 20, seed: 3 }, async (node) => {
    const registry = await createRegistry(node);
    const job = await registry.register({ service: 'job', port: 80, meta });
    const web = await registry.register({ service: 'web', port: 80, meta });
    const change = () => void job.update({ meta: { ...meta, at: `${Date.now()}` } });
    setTimeout(() => setInterval(change, 1_000), Math.random() * 1_000);
    return { registry, web };
  });
  await cluster.run(8_000);
  const counts = () => [...cluster.apps.values()].map((app) => app.registry.resolve('web').length);
  for (const [gone, name] of ['n2', 'n3', 'n4'].entries()) {
    expect(new Set(counts())).toEqual(new Set([20 - gone]));
    await cluster.call(name, ({ web }) => void web.deregister());
    await cluster.run(250);
  }
  expect(new Set(counts())).toEqual(new Set([17]));
});

it('members whose four services change in turn need hardly any connection', () => {
  const sim = createSimulation({ seed: 1, registry: true, checks: 'none', trace: 'off' });
  sim.startSettled(20);
  const record = () => `${sim.now}`.padEnd(600, '.');
  for (const { id } of sim.liveNodes)
    sim.register(id, { s0: record(), s1: record(), s2: record(), s3: record() });
  sim.runUntilCataloguesConverged();
  sim.run(3_000);
  const before = sim.traffic.streams;
  for (let count = 0; count < 120; count += 1) {
    sim.register(`n${(count % 20) + 1}`, { [`s${Math.floor(count / 20) % 4}`]: record() });
    sim.run(50);
  }
  expect((sim.traffic.streams - before) / 20 / 6).toBeLessThan(1);
  sim.runUntilCataloguesConverged({ withinMs: 1_000 });
});

it('a single change waits only at its owner, and not at each hop', () => {
  const sim = createSimulation({ seed: 1, registry: true });
  sim.startSettled(30);
  sim.register('n1', { web: 'first' });
  for (const web of ['second', 'third', 'fourth']) {
    sim.run(3_000);
    sim.register('n1', { web });
    expect(sim.runUntilCataloguesConverged({ withinMs: 1_000, everyMs: 1 })).toBeLessThan(20);
  }
});

it('the survivors resolve only each other 3 s after twelve of sixteen neighbours have ended', async () => {
  const nodes = Array.from({ length: 16 }, (_, at) => `${at < 12 ? 'blue' : 'green'}-${10 + at}`);
  const cluster = await startCluster({ nodes, seed: 1 }, async (node) => {
    const registry = await createRegistry(node);
    await registry.register({ service: 'web', port: 80 });
    return registry;
  });
  await cluster.run(10_000);
  for (const name of nodes.slice(0, 12)) cluster.crash(name);
  await cluster.run(3_000);
  for (const registry of cluster.apps.values()) {
    expect(
      registry
        .resolve('web')
        .map(({ node }) => node)
        .toSorted(),
    ).toEqual(nodes.slice(12));
  }
});

it('no registry freezes if the witnesses of deaths die too', { tags: 'long' }, async () => {
  const frozen: number[] = [];
  for (let seed = 1; seed <= 30; seed += 1) {
    const cluster = await startCluster({ nodes: 12, seed }, async (node) => {
      const { freeze$ } = await createRegistry(node);
      freeze$.subscribe(({ isFrozen }) => isFrozen && frozen.push(seed));
    });
    await cluster.run(4_000);
    for (const name of shuffle([...cluster.names], seededRandom(seed)).slice(3)) {
      cluster.crash(name);
      await cluster.run(10);
    }
    await cluster.run(3_000);
  }
  expect(frozen).toEqual([]);
});

it('a group that is too large for one check is known within 3 s', { tags: 'long' }, () => {
  const sim = createSimulation({ seed: 1, checks: 'none', trace: 'off' });
  sim.startSettled(150);
  sim.run(3_000);
  for (const id of [...sim.nodes.keys()].toSorted().slice(10)) sim.crash(id);
  expect(sim.runUntilConverged({ withinMs: 60_000, everyMs: 100 })).toBeLessThanOrEqual(3_000);
});

it('distant relays get the time to vouch for the members behind a firewall', () => {
  const sim = createSimulation({
    seed: 1,
    network: { delay: { kind: 'uniform', minMs: 190, maxMs: 200 } },
  });
  sim.startSettled(9);
  sim.run(10_000);
  sim.faults.link(['n1'], ['n4', 'n5'], { isBlocked: true, isRejected: true });
  for (const id of ['n2', 'n3', 'n6']) sim.crash(id);
  sim.run(3_000);
  const failures = sim.node('n1').events.filter(({ kind }) => kind === 'member-failed');
  expect(failures.map(({ name }) => name).toSorted()).toEqual(['n2', 'n3', 'n6']);
});

it.each([
  ['before it', [4, 5]],
  ['before it, and one after it', [4, 5, 0]],
])('a short rejection of a group fails none of it if two processes end %s', (_, places) => {
  const sim = createSimulation({ seed: 1 });
  sim.startSettled(20);
  sim.run(5_000);
  const far = [...sim.nodes.keys()].toSorted();
  const near = far.splice(0, 6);
  sim.faults.link(near, far, { isBlocked: true, isRejected: true });
  sim.faults.link(far, near, { isBlocked: true, isRejected: true });
  const ended = places.map((at) => near[at]!);
  for (const id of ended) sim.crash(id);
  sim.run(3_000);
  const failures = sim.liveNodes.flatMap(({ events }) =>
    events.filter(({ kind }) => kind === 'member-failed'),
  );
  expect(new Set(failures.map(({ name }) => name))).toEqual(new Set(ended));
});

it.each([2_000, 15_000])(
  'a rejection of %i ms that looks like the end of a group is forgotten within a second',
  (cutMs) => {
    const sim = createSimulation({ seed: 1 });
    sim.startSettled(20);
    sim.run(5_000);
    const far = [...sim.nodes.keys()].toSorted();
    const near = far.splice(0, 8);
    sim.faults.link(near, far, { isBlocked: true, isRejected: true });
    sim.faults.link(far, near, { isBlocked: true, isRejected: true });
    for (const at of [0, 1, 6, 7]) sim.crash(near[at]!);
    sim.run(cutMs);
    sim.faults.clearLinks();
    sim.run(1_000);
    const live = sim.liveNodes;
    const statuses = live.flatMap((node) => live.map(({ id }) => node.statusOf(id)));
    expect(statuses).not.toContain('failed');
  },
);

it.each([0, 10_000])('no member fails behind a firewall that rejects from %i ms on', (atMs) => {
  const sim = createSimulation({ seed: 1 });
  sim.startSettled(9);
  const [left, right] = [
    ['n1', 'n2', 'n3'],
    ['n4', 'n5', 'n6'],
  ];
  sim.run(atMs);
  sim.faults.link(left, right, { isBlocked: true, isRejected: true });
  sim.faults.link(right, left, { isBlocked: true, isRejected: true });
  sim.run(60_000);
  const events = sim.liveNodes.flatMap((node) => node.events);
  expect(events.filter(({ kind }) => kind === 'member-failed')).toEqual([]);
});

it.each([45, 137, 320, 433, 530])(
  'no member fails if a firewall hides all that get its accuser’s gossip first (seed %i)',
  (seed) => {
    const sim = createSimulation({ seed, checks: 'none', trace: 'off' });
    const group = (name: string) => [1, 2, 3].map((place) => `${name}-${place}`);
    const [left, right] = [group('g1'), group('g2')];
    for (const ids of [group('g3'), left, right]) {
      for (const id of ids) sim.start({ id });
      if (ids === right) {
        sim.faults.link(left, right, { isBlocked: true, isRejected: true });
        sim.faults.link(right, left, { isBlocked: true, isRejected: true });
      }
      // The moments of the joins vary with the seed.
      for (const [place, id] of ids.entries()) {
        if (id !== 'g3-1') sim.join(id, ['g3-1']);
        sim.run((37 * seed + 11 * place + 59) % 60);
      }
      sim.run(900 + (seed % 200));
    }
    sim.run(60_000);
    expect(sim.liveNodes.map(({ members }) => members.size)).toEqual(Array(9).fill(9));
    expect(sim.liveNodes.filter((node) => node.eventCount('member-failed') > 0)).toEqual([]);
  },
);

it(
  '99 of 100 changes reach 100 members within 250 ms, at 100 changes a second',
  { tags: 'long' },
  () => {
    const sim = createSimulation({ seed: 1, registry: true, checks: 'none', trace: 'off' });
    sim.startSettled(100);
    const change = (id: string) => sim.register(id, { web: `${sim.now}`.padEnd(300, '.') });
    for (const { id } of sim.liveNodes) change(id);
    sim.runUntilCataloguesConverged({ withinMs: 30_000 });
    let onTime = 0;
    for (let count = 0; count < 600; count += 1) {
      const { id, catalogue } = sim.liveNodes[(count * 37) % 100]!;
      const { version } = catalogue!.self;
      change(id);
      sim.at(250, () => {
        onTime += Number(
          sim.liveNodes.every((node) => node.catalogue!.head(id)!.version > version),
        );
      });
      sim.run(10);
    }
    sim.run(250);
    expect(onTime).toBeGreaterThanOrEqual(594);
  },
);
