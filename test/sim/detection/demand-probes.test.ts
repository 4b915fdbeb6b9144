/** Probes on demand: they find a vanished machine early, cost few packets, and fail nobody sooner. */
// @module-tag long

import { describe, expect, it } from 'vitest';
import { demandProbes } from '../../../src/core/detection/demand-probes.ts';
import { createSimulation } from '../../../src/testing/index.ts';
import type { Simulation, SimulationOptions } from '../../../src/testing/index.ts';

describe('a probe on demand', () => {
  it.each([
    { profile: 'lan', silenceMs: 350 },
    { profile: 'local', silenceMs: 140 },
    { profile: 'wan', silenceMs: 2_100 },
  ] as const)(
    'finds a vanished machine silent after $silenceMs ms ($profile)',
    ({ profile, silenceMs }) => {
      const simulation = settled(6, { profile });
      simulation.crash('n6', { host: true });
      expect(probe(simulation, 'n6')).toEqual({
        isSilent: true,
        afterMs: expect.closeTo(silenceMs, -1),
      });
    },
  );

  it('takes one round trip if the member answers', () => {
    const { isSilent, afterMs } = probe(settled(6), 'n6');
    expect(isSilent).toBe(false);
    expect(afterMs).toBeLessThan(10);
  });

  it('reaches a member through other members, and by TCP alone', () => {
    const cut = settled(6);
    cut.faults.partition(['n1'], ['n6']);
    expect(probe(cut, 'n6').isSilent).toBe(false);
    const withoutUdp = settled(6);
    withoutUdp.faults.isolate(['n6'], { protocol: 'udp' });
    expect(probe(withoutUdp, 'n6').isSilent).toBe(false);
  });

  it('does not call the node itself silent, nor a member that is unknown or has left', () => {
    const simulation = settled(6);
    simulation.leave('n6');
    simulation.runUntil(() => !simulation.node('n6').isUp);
    for (const name of ['n1', 'nobody', 'n6']) {
      expect(probe(simulation, name)).toEqual({ isSilent: false, afterMs: 0 });
    }
  });

  it('has no result if the prober itself was paused', () => {
    const simulation = settled(6);
    simulation.crash('n6', { host: true });
    simulation.at(100, () => simulation.faults.pause('n1', 2_000));
    expect(probe(simulation, 'n6').isSilent).toBe(false);
  });

  it('reports the ack of a paused member at once, and suspects nobody', () => {
    const simulation = settled(6, { profile: { probeIntervalMs: 5_000 } });
    simulation.faults.pause('n6', 1_000);
    expect(probe(simulation, 'n6').isSilent).toBe(true);
    expect(probe(simulation, 'n6')).toEqual({ isSilent: false, afterMs: expect.closeTo(650, -1) });
    simulation.run(10_000);
    expect(timesOf(simulation, 'member-suspect')).toEqual([]);
  });

  it('rarely mistakes the loss of 20 % of all packets for silence', () => {
    const simulation = settled(6);
    simulation.faults.network({ lossRate: 0.2 });
    const results = Array.from({ length: 300 }, () => {
      simulation.run(100);
      return probe(simulation, 'n6');
    });
    expect(results.filter(({ isSilent }) => isSilent).length).toBeLessThanOrEqual(3);
    expect(timesOf(simulation, 'member-failed')).toEqual([]);
  });
});

describe('the pings of probes on demand', () => {
  /** The packets that two seconds of asking add. */
  function packetsOf(nodes: number, names: readonly string[], everyMs: number): number {
    const [quiet = 0, asked = 0] = [[], names].map((targets) => {
      const simulation = settled(nodes);
      for (let ms = 0; ms < 2_000; ms += everyMs) {
        for (const name of targets) simulation.command('n1', { kind: 'probe', name });
        simulation.run(everyMs);
      }
      // A ping can bring a regular probe forward, so the two runs differ in their number of regular probes.
      const probes = simulation.liveNodes.reduce((sum, node) => sum + node.stats().probes, 0);
      return simulation.traffic.packets - 2 * probes;
    });
    return asked - quiet;
  }

  it('are at most twelve a second for one member, however often clients ask', () => {
    expect(packetsOf(6, ['n6'], 1)).toBe(2 * 23);
  });

  it('stay within the budget for many members', () => {
    const names = Array.from({ length: 29 }, (_, index) => `n${index + 2}`);
    const probesMax = demandProbes.burst + 2 * demandProbes.perSecond;
    expect(packetsOf(30, names, 50)).toBeLessThanOrEqual(2 * probesMax);
  });
});

describe('the suspicion after a probe on demand', () => {
  it('reaches all nodes after one probe interval, and ends when the member is back', () => {
    const simulation = settled(20);
    simulation.faults.pause('n6', 1_500);
    simulation.command('n1', { kind: 'probe', name: 'n6' });
    simulation.run(990);
    expect(timesOf(simulation, 'member-suspect')).toEqual([]);
    simulation.run(110);
    expect(timesOf(simulation, 'member-suspect')).toHaveLength(19);
    simulation.run(600);
    expect(timesOf(simulation, 'member-refuted')).toHaveLength(19);
  });

  it('is not raised by a node that is cut off itself', () => {
    const simulation = settled(20);
    simulation.faults.isolate(['n1']);
    for (let index = 2; index <= 20; index += 1)
      simulation.command('n1', { kind: 'probe', name: `n${index}` });
    simulation.run(1_100);
    // Its regular probe may have failed by now.
    expect(timesOf(simulation, 'member-suspect').length).toBeLessThanOrEqual(1);
  });

  it.each([3, 12])('does not make one of %i machines fail sooner', (nodes) => {
    const failedAt = (seed: number, callers: readonly string[]): number => {
      const simulation = settled(nodes, { seed });
      simulation.crash('n3', { host: true });
      while (timesOf(simulation, 'member-failed').length === 0) {
        for (const id of callers) simulation.command(id, { kind: 'probe', name: 'n3' });
        simulation.run(200);
      }
      return Math.min(...timesOf(simulation, 'member-failed'));
    };
    // Choosing relays draws random numbers, so a later round of regular probes may have another order.
    const differences = [1, 2, 3, 4, 5, 6, 7].map(
      (seed) => failedAt(seed, ['n1', 'n2']) - failedAt(seed, []),
    );
    expect(differences.toSorted((one, other) => one - other)[3]).toBeCloseTo(0, -1);
  });
});

function settled(nodes: number, options: SimulationOptions = {}): Simulation {
  const simulation = createSimulation({ checks: 'sampled', ...options });
  simulation.startSettled(nodes);
  simulation.run(2_000);
  return simulation;
}

/** Lets n1 probe a member, and runs until the result is there. */
function probe(simulation: Simulation, name: string): { isSilent: boolean; afterMs: number } {
  const pending = simulation.command('n1', { kind: 'probe', name });
  const afterMs = simulation.runUntil(() => pending.result !== undefined, { everyMs: 1 });
  const { result } = pending;
  if (result?.ok !== true || result.value.kind !== 'probe')
    throw new Error('the probe was refused');
  return { isSilent: result.value.isSilent, afterMs };
}

/** When any node emitted an event of this kind. */
function timesOf(simulation: Simulation, kind: string): readonly number[] {
  return [...simulation.nodes.values()].flatMap(({ events }) =>
    events.filter((event) => event.kind === kind).map(({ time }) => time),
  );
}
