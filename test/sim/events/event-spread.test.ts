/** Compares gossip that is sent at once with gossip by intervals alone: its speed, its traffic, and its losses. */
// @module-tag long

import { describe, expect, it } from 'vitest';
import { retransmitLimit } from '../../../src/core/scaling.ts';
import { profiles } from '../../../src/node/options/profiles.ts';
import type { Simulation } from '../../../src/testing/index.ts';
import { emit, settled } from '../../support/simulation/quiet-cluster.ts';
import { seeds } from '../../support/simulation/to-survive.ts';

interface Spread {
  /** Until each event was everywhere, in virtual ms, in order. */
  readonly delaysMs: readonly number[];
  readonly lost: number;
  /** Transmissions of Serf messages, counted at the senders. */
  readonly transmissions: number;
  readonly bytes: number;
}

function transmissionsOf(sim: Simulation): number {
  return sim.liveNodes
    .map((node) => node.stats().measures.messageBytesSent.count)
    .reduce((sum, count) => sum + count, 0);
}

/** Emits events one after the other, each from another node. */
function spread(sim: Simulation, count: number): Spread {
  const nodes = sim.liveNodes;
  const before = { transmissions: transmissionsOf(sim), bytes: sim.traffic.packetBytes };
  const heardAt = new Map<string, number[]>();
  for (const node of nodes) {
    node.onOutput((told) => {
      if (told.kind === 'user-event') heardAt.get(told.event.name)?.push(sim.now);
    });
  }
  const delaysMs: number[] = [];
  for (let event = 0; event < count; event += 1) {
    const name = `event ${event}`;
    const heard: number[] = [];
    heardAt.set(name, heard);
    const startedAt = sim.now;
    emit(sim, event % nodes.length, name);
    sim.run(3_000);
    if (heard.length === nodes.length) delaysMs.push(Math.max(...heard) - startedAt);
  }
  return {
    delaysMs: delaysMs.toSorted((a, b) => a - b),
    lost: count - delaysMs.length,
    transmissions: transmissionsOf(sim) - before.transmissions,
    bytes: sim.traffic.packetBytes - before.bytes,
  };
}

const quantile = (sorted: readonly number[], share: number): number =>
  sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? Infinity;

describe('an event in a quiet cluster', () => {
  it('reaches all nodes within a few hops, at the same cost as periodic gossip alone', () => {
    const nodes = 30;
    const transmissionsEach = retransmitLimit(profiles.lan.retransmitMult, nodes);
    for (const seed of seeds) {
      const now = spread(settled(seed, nodes, true), 30);
      const before = spread(settled(seed, nodes, false), 30);
      expect(now.lost).toBe(0);
      // Four hops of 1 ms at most reach 81 nodes.
      expect(now.delaysMs.at(-1)).toBeLessThanOrEqual(4);
      // Fewer before, if an event did not come to all in time.
      expect(now.transmissions).toBe(30 * nodes * transmissionsEach);
      expect(before.transmissions).toBeGreaterThan(0.98 * now.transmissions);
      expect(now.bytes).toBeLessThanOrEqual(before.bytes * 1.02);
    }
  });

  it('arrives sooner and more reliably under packet loss than with periodic gossip alone', () => {
    const lossy = (seed: number, gossipAtOnce: boolean): Spread => {
      const sim = settled(seed, 30, gossipAtOnce);
      sim.faults.network({ lossRate: 0.3 });
      return spread(sim, 60);
    };
    // One seed loses too few events to tell the two apart, so the losses of all seeds are added up.
    const lost = { now: 0, before: 0 };
    for (const seed of seeds) {
      const now = lossy(seed, true);
      const before = lossy(seed, false);
      lost.now += now.lost;
      lost.before += before.lost;
      for (const share of [0.5, 0.9, 0.98]) {
        expect(quantile(now.delaysMs, share)).toBeLessThan(quantile(before.delaysMs, share));
      }
    }
    expect(lost.now).toBeLessThan(lost.before);
  });
});
