/** A restarted process can take its name to a new address, but a running member never loses its name. */
// @module-tag long

import { describe, expect, it } from 'vitest';
import { createSimulation } from '../../../src/testing/index.ts';
import type { Simulation } from '../../../src/testing/index.ts';

describe('a process that is started again under its name, at another address', () => {
  it.each([
    // Before its death is known, while it spreads, and long after.
    { nodes: 2, afterMs: 50 },
    { nodes: 10, afterMs: 152 },
    { nodes: 30, afterMs: 50 },
    { nodes: 30, afterMs: 5_000 },
  ])('is seen there by all of $nodes, $afterMs ms after a crash', ({ nodes, afterMs }) => {
    for (const seed of [1, 2, 3]) {
      const simulation = settled(nodes, seed);
      simulation.crash('n2');
      simulation.run(afterMs);
      const events = eventsAbout(simulation, 'n2');
      const join = startAgain(simulation);
      simulation.runUntil(() => isSeen(simulation), { withinMs: 1_000, everyMs: 20 });
      expect(join.result).toMatchObject({ value: { failures: [] } });
      // It is taken once, and for good.
      simulation.run(20_000);
      expect(isSeen(simulation)).toBe(true);
      const joins = events.filter((event) => event.endsWith('member-join'));
      expect(joins).toHaveLength(nodes - 1);
      expect(new Set(events).size).toBe(events.length);
    }
  });

  it.each([2, 10, 30])(
    'is seen by all of %i once its old machine, which says nothing, is found dead',
    (nodes) => {
      const simulation = settled(nodes, 4);
      simulation.crash('n2', { host: true });
      const join = startAgain(simulation);
      // As long as a suspicion takes; the join waits for it.
      simulation.runUntil(() => isSeen(simulation), { withinMs: 10_000 });
      expect(join.result).toMatchObject({ value: { failures: [] } });
    },
  );
});

describe('a member that lives', () => {
  it('draws no newcomer of its name into the cluster by its gossip', () => {
    const simulation = settled(3, 5);
    simulation.setTags('n3', { news: 'yes' });
    const join = startAgain(simulation);
    simulation.run(2_000);
    expect(join.result).toMatchObject({ value: { failures: [{ reason: 'name-taken' }] } });
    expect([...simulation.node('again').members.keys()]).toEqual(['n2']);
  });

  it('keeps its name though the newcomer cannot reach it', () => {
    const simulation = settled(10, 5);
    const events = eventsAbout(simulation, 'n2');
    const join = startAgain(simulation, (again) => simulation.faults.partition(['n2'], [again]));
    simulation.runUntil(() => join.result !== undefined, { withinMs: 20_000 });
    const failure = { reason: 'name-taken' };
    expect(join.result).toMatchObject({ value: { joined: [], failures: [failure] } });
    const text = JSON.stringify(join.result);
    for (const id of ['n2', 'again']) expect(text).toContain(`${simulation.node(id).address.ip}:`);
    simulation.run(30_000);
    expect(events).toEqual([]);
    expect(simulation.node('n2').isUp).toBe(true);
  });

  it('keeps its name although all listed it as failed when another node claimed the name', () => {
    const simulation = settled(10, 6);
    // Long enough to be failed, and back before it can have heard of that.
    simulation.faults.pause('n2', 30_000);
    simulation.runUntil(() => simulation.node('n1').statusOf('n2') === 'failed');
    simulation.run(30_000);
    const { ip } = simulation.node('n2').address;
    startAgain(simulation);
    simulation.run(20_000);
    expect(simulation.node('n2').isUp).toBe(true);
    expect(simulation.node('n1').members.get('n2')).toMatchObject({ status: 'alive', ip });
  });
});

function settled(nodes: number, seed: number): Simulation {
  const simulation = createSimulation({ nodes, seed, checks: 'sampled' });
  simulation.runUntilConverged();
  simulation.run(3_000);
  return simulation;
}

/** Starts `n2` once more, with a new IP, as `again`. */
function startAgain(simulation: Simulation, before: (id: string) => void = () => undefined) {
  simulation.start({ id: 'again', name: 'n2' });
  before('again');
  return simulation.join('again', ['n1']);
}

function isSeen(simulation: Simulation): boolean {
  const { ip } = simulation.node('again').address;
  return simulation.liveNodes.every(({ members }) => {
    const member = members.get('n2');
    return member?.status === 'alive' && member.ip === ip;
  });
}

/** What the nodes there are now are told of a member from now on. */
function eventsAbout(simulation: Simulation, about: string): readonly string[] {
  const events: string[] = [];
  for (const node of simulation.liveNodes) {
    if (node.id === about) continue;
    node.onEvent(({ kind, name }) => {
      if (name === about) events.push(`${node.id} ${kind}`);
    });
  }
  return events;
}
