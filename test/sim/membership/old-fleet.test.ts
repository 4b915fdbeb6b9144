/** Scenarios in which departed members once slowed a cluster down, or kept it busy. test/property/recovery draws others. */
// @module-tag long

import { describe, expect, it } from 'vitest';

import { longGoneMs } from '../../../src/model/members/long-gone.ts';
import { createSimulation } from '../../../src/testing/index.ts';
import type { Simulation, SimulationOptions } from '../../../src/testing/index.ts';

function fleet(options: SimulationOptions): Simulation {
  const sim = createSimulation({ checks: 'none', trace: 'off', ...options });
  sim.run(10_000);
  return sim;
}

function start(sim: Simulation, id: string): void {
  const { catalogue } = sim.start({ id, via: ['n1'] });
  if (catalogue !== undefined) sim.register(id, { web: id });
  sim.run(1_200);
}

function comeAndGo(sim: Simulation, pods: number, ending: 'leave' | 'crash'): void {
  for (let at = 0; at < pods; at += 1) {
    start(sim, `pod-${at}`);
    sim[ending](`pod-${at}`);
    sim.run(1_500);
  }
  sim.run(60_000);
}

function trafficIn(sim: Simulation, forMs: number) {
  const before = sim.traffic;
  sim.run(forMs);
  const { packets, streams } = sim.traffic;
  return { packets: packets - before.packets, streams: streams - before.streams };
}

const lists = (sim: Simulation, name: string): boolean => sim.node('n1').statusOf(name) === 'alive';

describe('after members have left', () => {
  it.each([{}, { ip: '10.9.0.1' }])('one returns at once through a younger node: %o', (address) => {
    const sim = fleet({ nodes: 2, registry: true });
    comeAndGo(sim, 1, 'leave');
    for (let at = 0; at < 16; at += 1) start(sim, `young-${at}`);
    sim.run(10_000);
    sim.restart('pod-0', { ...address, via: ['young-3'] });
    sim.register('pod-0', { web: 'again' });
    expect(sim.runUntilConverged()).toBeLessThanOrEqual(200);
    expect(sim.runUntilCataloguesConverged()).toBeLessThan(2_000);
    sim.run(30_000);
    expect(sim.liveNodes.filter((node) => node.eventCount('member-suspect') > 0)).toEqual([]);
  });

  it('no record changes', () => {
    const sim = fleet({ nodes: 3 });
    comeAndGo(sim, 5, 'leave');
    const before = new Map(sim.node('n1').members);
    sim.run(120_000);
    expect(sim.node('n1').members).toEqual(before);
  });

  it('an event is sent as often as before', () => {
    const [fresh, old] = [0, 10].map((pods) => {
      const sim = fleet({ nodes: 4 });
      comeAndGo(sim, pods, 'leave');
      const sent = (): number => sim.node('n1').stats().measures.messageBytesSent.count;
      const [before, payload] = [sent(), new Uint8Array()];
      sim.command('n1', { kind: 'user-event', name: 'deploy', payload, coalesce: false });
      sim.run(10_000);
      return sent() - before;
    });
    expect(old).toBe(fresh);
  });
});

describe('after members have failed', () => {
  it('old and young registries agree, and open no further connections', () => {
    const [left, killed] = (['leave', 'crash'] as const).map((ending) => {
      const sim = fleet({ nodes: 2, registry: true });
      comeAndGo(sim, 8, ending);
      start(sim, 'young');
      sim.run(longGoneMs + 60_000);
      return trafficIn(sim, 120_000);
    });
    expect(killed!.streams).toBe(left!.streams);
    expect(killed!.packets).toBeLessThan(1.05 * left!.packets);
  });

  it.each([1, 2])('a partition heals within one reconnect interval (seed %i)', (seed) => {
    const sim = fleet({ seed, nodes: 4 });
    comeAndGo(sim, 100, 'crash');
    sim.faults.partition(['n1', 'n2'], ['n3', 'n4']);
    sim.run(seed === 1 ? 180_000 : 2 * longGoneMs);
    sim.faults.heal();
    expect(sim.runUntil(() => lists(sim, 'n3'))).toBeLessThan(31_000);
  });

  it.each([false, true])(
    'a machine without seeds is found in minutes (UDP blocked: %s)',
    (isBlocked) => {
      const sim = fleet({ nodes: 4 });
      if (isBlocked) sim.faults.isolate(['n4'], { protocol: 'udp' });
      sim.run(20_000);
      sim.crash('n4');
      comeAndGo(sim, 100, 'crash');
      sim.run(longGoneMs);
      sim.restart('n4');
      expect(sim.runUntil(() => lists(sim, 'n4'), { withinMs: 600_000 })).toBeLessThan(300_000);
    },
  );

  it('a long partition heals if only TCP returns', () => {
    const sim = fleet({ nodes: 4 });
    sim.faults.isolate(['n4']);
    sim.run(2 * longGoneMs);
    sim.faults.heal();
    sim.faults.isolate(['n4'], { protocol: 'udp' });
    expect(sim.runUntil(() => lists(sim, 'n4'))).toBeLessThan(35_000);
  });

  it('a node with another key at an old address gets no more connections', () => {
    const sim = fleet({ nodes: 1, keys: [new Uint8Array(16).fill(1)] });
    comeAndGo(sim, 1, 'crash');
    sim.start({ ip: sim.node('pod-0').address.ip, keys: [new Uint8Array(16).fill(2)] });
    sim.run(longGoneMs);
    expect(trafficIn(sim, 120_000).streams).toBe(0);
  });

  it('the member that has taken over an address gets no pings for the former one', () => {
    const sim = fleet({ nodes: 2 });
    comeAndGo(sim, 1, 'crash');
    const heir = sim.start({ id: 'heir', ip: sim.node('pod-0').address.ip, via: ['n1'] });
    sim.run(2 * longGoneMs);
    expect(heir.stats().drops).toEqual({});
  });
});
