/** News that goes out when it is heard: how fast it is everywhere, at what price, and under which load. */

import { describe, expect, it } from 'vitest';
import { retransmitLimit } from '../../src/core/scaling.ts';
import { profiles } from '../../src/node/profiles.ts';
import { createSimulation } from '../../src/testing/index.ts';
import type { Simulation } from '../../src/testing/index.ts';
import { seeds } from './to-survive.ts';

const quietMs = 60_000;

interface Spread {
  /** Until each event was everywhere, in virtual ms, in order. */
  readonly delaysMs: readonly number[];
  readonly lost: number;
  /** Transmissions of Serf messages, counted at the senders. */
  readonly transmissions: number;
  readonly bytes: number;
}

function settled(seed: number, nodes: number, gossipAtOnce: boolean): Simulation {
  const sim = createSimulation({
    seed,
    nodes,
    limits: { gossipAtOnce },
    checks: 'sampled',
    trace: 'off',
  });
  sim.runUntilConverged();
  sim.run(quietMs);
  return sim;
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

function emit(sim: Simulation, index: number, name: string) {
  const payload = new Uint8Array(64);
  const node = sim.liveNodes[index]?.id ?? '';
  return sim.command(node, { kind: 'user-event', name, payload, coalesce: false });
}

const quantile = (sorted: readonly number[], share: number): number =>
  sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? Infinity;

describe('an event in a quiet cluster', () => {
  it('is everywhere within some hops, for as many transmissions and bytes as by intervals alone', () => {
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

  it('is never worse off under loss', () => {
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

describe('many that join one seed at once', () => {
  it.each([10, 30, 60])('see each other within half a second: %i nodes, twenty times', (nodes) => {
    for (let seed = 1; seed <= 20; seed += 1) {
      const sim = createSimulation({ seed, nodes, checks: 'sampled', trace: 'off' });
      expect(sim.runUntilConverged(), `seed ${seed}`).toBeLessThanOrEqual(500);
    }
  });
});

describe('events in a row', () => {
  /** Events of one node at a steady rate: what was taken, refused, and delivered of what was taken. */
  function load(perSecond: number, seconds: number) {
    const sim = settled(5, 30, true);
    let heard = 0;
    for (const node of sim.liveNodes) {
      node.onOutput((told) => {
        if (told.kind === 'user-event') heard += 1;
      });
    }
    const commands = Array.from({ length: perSecond * seconds }, (_, event) => {
      const command = emit(sim, 0, `event ${event}`);
      sim.run(1_000 / perSecond);
      return command;
    });
    sim.run(10_000);
    const taken = commands.filter(({ result }) => result?.ok === true).length;
    const errors = commands.flatMap(({ result }) => (result?.ok === false ? [result.error] : []));
    return { taken, errors, undelivered: taken * sim.liveNodes.length - heard };
  }

  it('all arrive, four hundred a second', () => {
    expect(load(400, 3)).toEqual({ taken: 1_200, errors: [], undelivered: 0 });
  });

  it('are refused where they come too fast, and not lost on the way', () => {
    const { taken, errors, undelivered } = load(6_000, 1);
    expect(taken).toBeGreaterThan(1_000);
    expect(errors.length).toBeGreaterThan(0);
    expect(new Set(errors.map(({ code }) => code))).toEqual(new Set(['ERR_OVERLOAD']));
    expect(undelivered).toBe(0);
  });
});
