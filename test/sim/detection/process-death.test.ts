/** Tethers reveal a dead process quickly, and never make a live one fail. */
// @module-tag long

import { describe, expect, it } from 'vitest';
import { createSimulation } from '../../../src/testing/index.ts';
import type { Simulation, SimulationOptions } from '../../../src/testing/index.ts';
import falseDeaths from '../../../stress/false-deaths.ts';
import { injectFaults } from '../../support/simulation/inject-faults.ts';

/** Long enough for all to hold their tethers. */
const settleMs = 10_000;

/** The shortest suspicion of 30 nodes (lan). */
const suspicionMsMin = 5_900;

describe('the death of a process', () => {
  it.each([
    { nodes: 30, seed: 1 },
    { nodes: 30, seed: 2 },
    { nodes: 100, seed: 3 },
  ])('is known to all of $nodes nodes within a second (seed $seed)', ({ nodes, seed }) => {
    const simulation = settled({ nodes, seed });
    const delays = delaysOf(simulation, 'n7', () => simulation.crash('n7'));
    expect(delays).toHaveLength(nodes - 1);
    expect(delays[Math.floor(delays.length / 2)]).toBeLessThan(400);
    expect(delays.at(-1)).toBeLessThan(1_000);
  });

  it.each([
    { nodes: 1, joiners: 1 },
    { nodes: 5, joiners: 1 },
    { nodes: 40, joiners: 1 },
    { nodes: 1, joiners: 20 },
  ])(
    'is known within 0.5 s if it comes 50 ms after $joiners nodes have joined a cluster of $nodes',
    ({ nodes, joiners }) => {
      const simulation = createSimulation({ seed: nodes, checks: 'sampled' });
      simulation.startSettled(nodes);
      simulation.run(2_000);
      const joins = Array.from({ length: joiners }, () =>
        simulation.join(simulation.start().id, ['n1']),
      );
      simulation.runUntil(() => joins.at(-1)?.result !== undefined, { everyMs: 1 });
      simulation.run(50);
      const last = `n${nodes + joiners}`;
      simulation.crash(last);
      simulation.run(500);
      const unaware = simulation.liveNodes.filter(
        ({ members }) => members.get(last)?.status !== 'failed',
      );
      expect(unaware.map(({ id }) => id)).toEqual([]);
    },
  );

  it('is known within 1.2 s if it comes during a slow burst of joins, before any tether', () => {
    const simulation = createSimulation({ seed: 1, checks: 'sampled' });
    simulation.startSettled(1);
    simulation.faults.pause('n1', 400);
    const joins = Array.from({ length: 20 }, () => simulation.join(simulation.start().id, ['n1']));
    const waiting = (): number[] => joins.flatMap(({ result }, index) => (result ? [] : [index]));
    simulation.runUntil(() => waiting().length <= 16, { everyMs: 1 });
    const batched = `n${(waiting()[5] ?? NaN) + 2}`;
    simulation.runUntil(() => waiting().length === 0, { everyMs: 1 });
    const delays = delaysOf(simulation, batched, () => simulation.crash(batched));
    expect(delays).toHaveLength(20);
    expect(delays.at(-1)).toBeLessThan(1_200);
  });

  it('is known sooner than by suspicion where 30 of 100 packets are lost', () => {
    const simulation = settled({ nodes: 30, seed: 4 });
    simulation.faults.network({ lossRate: 0.3 });
    const delays = delaysOf(simulation, 'n7', () => simulation.crash('n7'));
    expect(delays).toHaveLength(29);
    expect(delays.at(-1)).toBeLessThan(suspicionMsMin);
  });

  it('is known to all when half of the cluster dies at once', () => {
    const simulation = settled({ nodes: 30, seed: 5 });
    const dead = Array.from({ length: 15 }, (_, index) => `n${2 * index + 2}`);
    for (const id of dead) simulation.crash(id);
    simulation.runUntilConverged({ withinMs: 3_000 });
  });

  it('is detected only by suspicion without tethers, or if its machine dies too', () => {
    const without = settled({ nodes: 30, seed: 6, limits: { tethers: false } });
    expect(delaysOf(without, 'n7', () => without.crash('n7'))[0]).toBeGreaterThan(suspicionMsMin);
    const simulation = settled({ nodes: 30, seed: 6 });
    const crash = (): void => simulation.crash('n7', { host: true });
    expect(delaysOf(simulation, 'n7', crash)[0]).toBeGreaterThan(suspicionMsMin);
  });

  it.each([
    // Back before the second look, it was never gone.
    { afterMs: 100, failures: 0 },
    { afterMs: 300, failures: 29 },
    { afterMs: 1_000, failures: 29 },
  ])('does no harm to its successor $afterMs ms later', ({ afterMs, failures }) => {
    const simulation = settled({ nodes: 30, seed: 7 });
    simulation.crash('n7');
    simulation.run(afterMs);
    simulation.restart('n7', { via: ['n1'] });
    simulation.runUntilConverged({ withinMs: 5_000 });
    expect(failuresOf(simulation).length).toBeLessThanOrEqual(failures);
    simulation.run(20_000);
    simulation.assertConverged();
  });
});

describe('a process that lives', () => {
  it('has not failed when its thread is away for a second', () => {
    const simulation = settled({ nodes: 30, seed: 8 });
    simulation.crash('n7', { thread: true });
    simulation.run(1_000);
    simulation.restart('n7', { memory: 'checkpoint' });
    simulation.run(20_000);
    simulation.assertConverged();
    expect(failuresOf(simulation)).toEqual([]);
  });

  it('is not reported failed when it leaves, pauses or is cut off for less than a suspicion timeout', () => {
    const simulation = settled({ nodes: 30, seed: 9 });
    simulation.leave('n3');
    simulation.run(5_000);
    simulation.faults.pause('n7', 3_000);
    simulation.faults.isolate(['n11', 'n12']);
    simulation.run(3_000);
    simulation.faults.heal();
    // Whom the cut off suspected hears of it with the next ping from them at the latest.
    simulation.runUntilConverged({ withinMs: 60_000 });
    expect(failuresOf(simulation)).toEqual([]);
  });

  it.each([10, 11, 12])('is never found dead in three minutes of faults (seed %i)', (seed) => {
    const simulation = settled({ nodes: 20, seed, trace: 'full' });
    const deaths = injectFaults(simulation, seed, 180_000);
    const found = foundDead(simulation);
    // Some were, else this shows nothing; and each had died a moment before.
    expect(found.length).toBeGreaterThan(0);
    for (const { name, time } of found) {
      const death = deaths.findLast((known) => known.name === name && known.at <= time);
      expect(death, `${name} at ${time}`).toBeDefined();
      expect(death?.until).toBeGreaterThan(time - 1_000);
    }
    simulation.faults.clearLinks();
    simulation.faults.network({ lossRate: 0 });
    simulation.runUntilConverged({ withinMs: 60_000 });
  });

  it('is no more often found dead than without tethers, in a small run of the stress scenario', async () => {
    const { ok, lines } = await falseDeaths.run({ seeds: 1, minutes: 3, nodes: 10, seed: 1 });
    expect(ok, lines.join('\n')).toBe(true);
  });

  it('gets and opens few tether connections while the cluster grows', () => {
    const grown = (tethers: boolean): Simulation => {
      const simulation = createSimulation({
        nodes: 1,
        seed: 13,
        checks: 'sampled',
        limits: { tethers },
      });
      simulation.startMany(59, { everyMs: 200 });
      simulation.run(40_000);
      return simulation;
    };
    const simulation = grown(true);
    const held = simulation.liveNodes.map((node) => node.stats().tethers);
    expect(Math.min(...held)).toBeGreaterThanOrEqual(2);
    expect(Math.max(...held)).toBeLessThanOrEqual(8);
    const streams = simulation.traffic.streams - grown(false).traffic.streams;
    expect(streams).toBeLessThan(10 * 60);
  });
});

function settled(options: SimulationOptions): Simulation {
  const simulation = createSimulation(options);
  simulation.run(settleMs);
  return simulation;
}

/** How long after `happen` each node heard that `name` has failed, in order. */
function delaysOf(simulation: Simulation, name: string, happen: () => void): readonly number[] {
  const delays: number[] = [];
  const begin = simulation.now;
  for (const node of simulation.liveNodes) {
    node.onEvent((event) => {
      if (event.name === name && event.kind === 'member-failed') delays.push(event.time - begin);
    });
  }
  happen();
  simulation.run(30_000);
  return delays.toSorted((one, other) => one - other);
}

/** Who has failed for whom, ever. */
function failuresOf(simulation: Simulation): readonly string[] {
  return [...simulation.nodes.values()].flatMap(({ id, events }) =>
    events.filter(({ kind }) => kind === 'member-failed').map(({ name }) => `${name} for ${id}`),
  );
}

/** Whom nodes declared failed because their process was gone, and when. */
function foundDead(simulation: Simulation): readonly { name: string; time: number }[] {
  return simulation.traceLines().flatMap((line) => {
    const found = /^ *(?<time>[\d.]+) .* node-failed (?<name>\S+) .*\(process gone/.exec(line);
    const { time, name } = found?.groups ?? {};
    return time === undefined || name === undefined ? [] : [{ name, time: Number(time) }];
  });
}
