/** In a steady stream, events are retransmitted where they are missing, and nowhere else. */
// @module-tag long

import { expect, it } from 'vitest';
import { createSimulation } from '../../../src/testing/index.ts';
import type { Simulation } from '../../../src/testing/index.ts';
import { emit } from '../../support/simulation/quiet-cluster.ts';

const perSecond = 100;

/** A cluster in which `n1` has been emitting events for three seconds. No push/pull repairs what gossip loses. */
function streaming(nodes: number, seed = 1): Simulation {
  const profile = { pushPullIntervalMs: 0 };
  const sim = createSimulation({ seed, profile, checks: 'sampled', trace: 'off' });
  sim.startSettled(nodes);
  emitFor(sim, 3, 'early');
  return sim;
}

function emitFor(sim: Simulation, seconds: number, name: string): void {
  for (let count = 0; count < seconds * perSecond; count += 1) {
    emit(sim, 0, name);
    sim.run(1_000 / perSecond);
  }
}

/** Emits events for three more seconds, and returns how many of them the live nodes have missed in all. */
function missedIn(sim: Simulation): number {
  let missed = 3 * perSecond * sim.liveNodes.length;
  for (const node of sim.liveNodes) {
    node.onOutput((told) => {
      if (told.kind === 'user-event' && told.event.name === 'later') missed -= 1;
    });
  }
  emitFor(sim, 3, 'later');
  sim.run(3_000);
  return missed;
}

const queued = (sim: Simulation) => sim.liveNodes.map((node) => node.stats().eventQueue);

it.each([2, 3, 10, 30])('%i healthy nodes send only first rounds, and keep no backlog', (nodes) => {
  const sim = streaming(nodes);
  emitFor(sim, 2, 'early');
  const sent = (): number => sim.node('n2').stats().measures.messageBytesSent.count;
  const before = sent();
  emitFor(sim, 4, 'later');
  expect((sent() - before) / (4 * perSecond)).toBeLessThan(Math.min(3, nodes - 1) + 0.1);
  expect(Math.min(...queued(sim))).toBeGreaterThan(0);
  sim.run(3_000);
  expect(Math.max(...queued(sim))).toBe(0);
});

function cutOff(sim: Simulation, id: string): void {
  sim.faults.isolate([id]);
  sim.at(300, () => sim.faults.heal());
}

const faults: [string, (sim: Simulation) => void][] = [
  ['a tenth of all packets is lost', (sim) => sim.faults.network({ lossRate: 0.1 })],
  ['a receiver is cut off for 300 ms', (sim) => cutOff(sim, 'n5')],
  ['the sender is cut off for 300 ms', (sim) => cutOff(sim, 'n1')],
  [
    'all three predecessors of n4 vanish',
    (sim) => {
      for (const id of ['n5', 'n8', 'n10']) sim.crash(id, { host: true });
    },
  ],
];

it.each(faults)('no event is missed if a stream begins while %s', (_, fault) => {
  const missed = [1, 2, 3].map((seed) => {
    const sim = createSimulation({ seed, checks: 'sampled', trace: 'off' });
    sim.startSettled(10);
    fault(sim);
    return missedIn(sim);
  });
  expect(missed).toEqual([0, 0, 0]);
});

it.each(faults)('no event is missed if %s', (_, fault) => {
  const missed = [1, 2, 3].map((seed) => {
    const sim = streaming(10, seed);
    fault(sim);
    return missedIn(sim);
  });
  expect(missed).toEqual([0, 0, 0]);
});

it('nodes whose predecessors gossip only at random, as Serf does, repair each other', () => {
  const profile = { pushPullIntervalMs: 0 };
  const sim = createSimulation({ seed: 1, profile, checks: 'sampled', trace: 'off' });
  sim.start();
  for (let number = 2; number <= 30; number += 1) {
    // n11 and n20 are the only predecessors of n3. Together with n3, they also precede both of its successors.
    sim.start({ via: ['n1'], limits: { gossipAtOnce: number !== 11 && number !== 20 } });
    sim.run(500);
  }
  sim.runUntilConverged();
  const heard = new Set<string>();
  sim.node('n3').onOutput((told) => told.kind === 'user-event' && heard.add(told.event.name));
  for (let count = 0; count < 400; count += 1) {
    emit(sim, 0, `event ${count}`);
    sim.run(50);
  }
  sim.run(3_000);
  expect(heard.size).toBe(400);
});

it('a member that joins during the stream gets every later event', () => {
  const sim = streaming(10);
  sim.start({ via: ['n4'] });
  emitFor(sim, 0.2, 'early');
  expect(missedIn(sim)).toBe(0);
});

it('a large cluster retransmits every event, because its ring can be out of date', () => {
  const sim = streaming(65);
  const before = sim.traffic.packets;
  emitFor(sim, 2, 'later');
  expect((sim.traffic.packets - before) / 65 / 2).toBeGreaterThan(36);
  expect(Math.min(...queued(sim))).toBeGreaterThan(300);
});
