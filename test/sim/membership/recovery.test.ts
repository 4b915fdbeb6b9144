/** Scenarios in which a cluster once stayed split, lost a member or lost events. test/property/recovery draws others. */

import { describe, expect, it } from 'vitest';

import { Engine } from '../../../src/core/engine.ts';
import { createRegistry } from '../../../src/registry/index.ts';
import { createSimulation, startCluster } from '../../../src/testing/index.ts';
import type { Simulation, SimulationOptions } from '../../../src/testing/index.ts';

const seeds = [1, 2, 3, 4];

function formed(options: SimulationOptions & { seed: number }): Simulation {
  const simulation = createSimulation({ trace: 'off', ...options });
  simulation.runUntilConverged();
  simulation.run(20_000 + 137 * options.seed);
  return simulation;
}

describe('a first machine without seeds that reboots', () => {
  it.each([
    { profile: 'lan', downMs: 100, withinMs: 5_000 },
    { profile: 'lan', downMs: 3_000, withinMs: 5_000 },
    { profile: 'wan', downMs: 20_000, withinMs: 25_000 },
  ] as const)('is back within $withinMs ms, after $downMs ms in a $profile', (scenario) => {
    for (const seed of seeds) {
      const simulation = formed({ seed, nodes: 3, profile: scenario.profile });
      simulation.crash('n1', { host: true });
      simulation.run(scenario.downMs);
      simulation.restart('n1');
      expect(simulation.runUntilConverged({ withinMs: 600_000 })).toBeLessThan(scenario.withinMs);
    }
  });
});

describe('a seed that is pinged while it restarts', () => {
  it.each(seeds)(
    'keeps its service listed, and knows its cluster again (seed %i)',
    async (seed) => {
      const options = { nodes: 2, seed, join: false, node: { seeds: ['n1'] } };
      const cluster = await startCluster(options, async (node, { restarts }) => {
        // The node refutes its failure before its tags announce a registry.
        if (restarts > 0) await new Promise((opened) => setTimeout(opened, 400));
        const registry = await createRegistry(node);
        await registry.register({ service: node.name, port: 80, restartGraceMs: 5_000 });
        return registry;
      });
      await cluster.run(10_000);
      cluster.crash('n1');
      await cluster.run(2_000);
      cluster.restart('n1');
      for (let step = 0; step < 40; step += 1) {
        await cluster.run(100);
        expect(cluster.apps.get('n2')!.resolve('n1')).toHaveLength(1);
      }
      expect(cluster.apps.get('n1')!.resolve('n2')).toHaveLength(1);
    },
  );

  it.each([
    { rejoinIgnoresOld: false, ignoreOld: false, events: 1 },
    { rejoinIgnoresOld: false, ignoreOld: true, events: 0 },
    { rejoinIgnoresOld: true, ignoreOld: false, events: 0 },
  ])('hears old events only if it wants them: %o', ({ rejoinIgnoresOld, ignoreOld, events }) => {
    const simulation = formed({
      seed: 1,
      nodes: 2,
      // A periodic push/pull delivers old events in any case, as in Serf.
      profile: { pushPullIntervalMs: 3_600_000 },
      createEngine: (options, ...rest) => new Engine({ ...options, rejoinIgnoresOld }, ...rest),
    });
    const payload = new Uint8Array();
    simulation.command('n2', { kind: 'user-event', name: 'deploy', payload, coalesce: false });
    simulation.run(10_000);
    simulation.crash('n1');
    simulation.restart('n1');
    const kinds: string[] = [];
    simulation.node('n1').onOutput(({ kind }) => void kinds.push(kind));
    simulation.runUntilConverged({ withinMs: 5_000 });
    simulation.join('n1', ['n2'], { ignoreOld });
    simulation.run(5_000);
    expect(kinds.filter((kind) => kind === 'user-event')).toHaveLength(events);
  });
});

it.each([1, 2])(
  'a gateway calls all workers, though these do not reach each other (seed %i)',
  async (seed) => {
    const cluster = await startCluster({ nodes: 12, seed }, async (node) => {
      const registry = await createRegistry(node);
      if (Number(node.name.slice(1)) > 3) await registry.register({ service: 'work', port: 80 });
      return registry;
    });
    const workers = cluster.names.slice(3);
    cluster.faults.partition(workers, workers);
    await cluster.run(60_000);
    const called = new Set();
    for (let second = 0; second < 30; second += 1) {
      await cluster.run(1_000);
      for (let call = 0; call < 20; call += 1)
        called.add(cluster.apps.get('n1')!.pick('work')?.node);
    }
    expect(called).toEqual(new Set(workers));
  },
);

describe('a node at a new address', () => {
  it.each(seeds)('keeps its name when a suspended member returns (seed %i)', (seed) => {
    const simulation = formed({ seed, nodes: 3 });
    simulation.faults.isolate(['n3']);
    simulation.faults.pause('n3');
    simulation.leave('n2');
    simulation.runUntil(() => !simulation.node('n2').isUp);
    simulation.restart('n2', { ip: '10.9.0.1', via: ['n1'] });
    simulation.run(120_000);
    simulation.faults.heal();
    simulation.faults.resume('n3');
    simulation.join('n3', ['n2']);
    simulation.runUntilConverged({ withinMs: 120_000 });
    expect(simulation.liveNodes).toHaveLength(3);
  });

  it.each(seeds)('keeps its name while all still list its dead machine (seed %i)', (seed) => {
    const simulation = formed({ seed, nodes: 5, profile: 'wan' });
    simulation.crash('n2', { host: true });
    simulation.restart('n2', { ip: '10.9.0.1' });
    simulation.join('n3', ['n2']);
    simulation.runUntilConverged({ withinMs: 300_000 });
    expect(simulation.liveNodes).toHaveLength(5);
  });
});

describe('a member that has left', () => {
  function leftWhileSuspended(seed: number): Simulation {
    const simulation = formed({ seed, nodes: 6 });
    simulation.faults.isolate(['n1']);
    simulation.faults.pause('n1');
    simulation.leave('n6');
    simulation.run(120_000);
    return simulation;
  }

  it.each(seeds)('is not reported again when a suspended machine returns (seed %i)', (seed) => {
    const simulation = leftWhileSuspended(seed);
    simulation.faults.heal();
    simulation.faults.resume('n1');
    simulation.run(60_000);
    for (const id of ['n2', 'n3', 'n4', 'n5']) {
      const events = simulation.node(id).events.filter(({ name }) => name === 'n6');
      expect(events.at(-1)?.kind).toBe('member-leave');
      expect(events.filter(({ kind }) => kind === 'member-join')).toHaveLength(1);
    }
  });

  it.each([
    { how: 'at its old address', ip: '10.0.0.6', isUdpBlocked: false, withinMs: 100 },
    { how: 'at a new address', ip: '10.9.0.1', isUdpBlocked: false, withinMs: 100 },
    { how: 'by TCP alone', ip: '10.0.0.6', isUdpBlocked: true, withinMs: 120_000 },
  ])('can return $how', ({ ip, isUdpBlocked, withinMs }) => {
    const simulation = leftWhileSuspended(1);
    if (isUdpBlocked) simulation.faults.isolate(['n6'], { protocol: 'udp' });
    simulation.restart('n6', { ip, via: ['n2'] });
    simulation.runUntil(() => simulation.node('n3').statusOf('n6') === 'alive', { withinMs });
    expect(simulation.node('n3').members.get('n6')?.ip).toBe(ip);
  });

  it('can return as a seed that another member joins', () => {
    const simulation = leftWhileSuspended(1);
    simulation.restart('n6');
    simulation.join('n2', ['n6']);
    const tookMs = simulation.runUntil(() => simulation.node('n3').statusOf('n6') === 'alive');
    expect(tookMs).toBeLessThan(1_000);
  });
});

it.each([
  { nodes: 4, gossipAtOnce: true },
  { nodes: 4, gossipAtOnce: false },
  { nodes: 20, gossipAtOnce: true },
])(
  'each event that was emitted before a stop reaches $nodes nodes, gossipAtOnce: $gossipAtOnce',
  async (scenario) => {
    const { nodes, ...limits } = scenario;
    const cluster = await startCluster({ nodes, node: { limits } }, (node) => {
      const names = new Set<string>();
      node.event$.subscribe(({ name }) => names.add(name));
      return names;
    });
    await cluster.run(5_000);
    await cluster.call('n1', async (_names, node) => {
      for (let at = 0; at < 100; at += 1) await node.emit(`changed-${at}`, 'x'.repeat(400));
      await node.stop();
    });
    await cluster.run(limits.gossipAtOnce ? 2_000 : 120_000);
    expect(new Set([...cluster.apps.values()].map(({ size }) => size))).toEqual(new Set([100]));
  },
);

it.each([false, true])(
  'the last member of a fleet stops blaming itself (machines off: %s)',
  (host) => {
    const simulation = formed({ seed: 1, nodes: 8 });
    for (const id of [...simulation.nodes.keys()].slice(1)) simulation.crash(id, { host });
    simulation.run(180_000);
    expect(simulation.node('n1').stats().isCutOff).toBeUndefined();
  },
);
