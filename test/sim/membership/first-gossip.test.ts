/** Gossip that is sent at once: how fast joins and events spread, and under which load. */
// @module-tag long

import { describe, expect, it } from 'vitest';
import { createSimulation } from '../../../src/testing/index.ts';
import { emit, settled } from '../../support/simulation/quiet-cluster.ts';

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

  it('are refused at the call if they come too fast, and never lost on the way', () => {
    const { taken, errors, undelivered } = load(6_000, 1);
    expect(taken).toBeGreaterThan(1_000);
    expect(errors.length).toBeGreaterThan(0);
    expect(new Set(errors.map(({ code }) => code))).toEqual(new Set(['ERR_OVERLOAD']));
    expect(undelivered).toBe(0);
  });
});
