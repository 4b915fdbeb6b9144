/** Clusters whose Lamport times and epochs are very high, or at their maximum. */

import { describe, expect, it } from 'vitest';

import { epochMax } from '../../../src/catalogue/order.ts';
import { catalogueDefaults } from '../../../src/catalogue/settings.ts';
import { Engine } from '../../../src/core/engine.ts';
import { lastLamportTime } from '../../../src/model/members/lamport.ts';
import { createSimulation } from '../../../src/testing/index.ts';
import type { Simulation } from '../../../src/testing/index.ts';

/** Three nodes whose clocks stand at `time`. Nodes that start later count from the beginning. */
function clusterAt(time: number): Simulation {
  let startClocks = { memberTime: time, eventTime: time, queryTime: time };
  const sim = createSimulation({
    nodes: 3,
    createEngine: (options, ...rest) => new Engine({ ...options, startClocks }, ...rest),
  });
  startClocks = { memberTime: 0, eventTime: 0, queryTime: 0 };
  sim.runUntilConverged();
  return sim;
}

/** Sends an event and a query, and returns the kinds that arrive. */
function exchange(sim: Simulation, from: string, to: string): string[] {
  const heard: string[] = [];
  const stop = sim.node(to).onOutput(({ kind }) => heard.push(kind));
  const message = { name: from, payload: new Uint8Array() };
  sim.command(from, { kind: 'user-event', ...message, coalesce: false });
  sim.command(from, {
    kind: 'query',
    ...message,
    filters: [],
    requestAck: false,
    relayFactor: 0,
    timeoutMs: 500,
  });
  sim.run(2_000);
  stop();
  return heard.toSorted();
}

describe.each([2 ** 31 - 2, 2 ** 32 - 2, 2 ** 33, lastLamportTime - 100])(
  'at Lamport time %i',
  (time) => {
    it('a newcomer hears and is heard, and can leave', () => {
      const sim = clusterAt(time);
      sim.start({ id: 'new', via: ['n1'] });
      sim.runUntilConverged();
      expect(exchange(sim, 'new', 'n2')).toEqual(['query', 'user-event']);
      expect(exchange(sim, 'n2', 'new')).toEqual(['query', 'user-event']);
      sim.leave('new');
      sim.runUntilConverged();
      expect(sim.node('n3').statusOf('new')).toBe('left');
    });

    it('a seed that restarts and joins nobody is heard again', () => {
      const sim = clusterAt(time);
      sim.crash('n1');
      sim.runUntilConverged();
      sim.restart('n1');
      sim.runUntilConverged({ withinMs: 300_000 });
      expect(exchange(sim, 'n1', 'n2')).toEqual(['query', 'user-event']);
    });
  },
);

it('beyond the last Lamport time, messages are dropped and counted, and membership keeps working', () => {
  const sim = clusterAt(lastLamportTime + 1);
  expect(exchange(sim, 'n1', 'n2')).toEqual([]);
  expect(sim.node('n2').stats().drops['bad-time']).toBeGreaterThan(0);
  sim.setTags('n1', { role: 'old' });
  sim.crash('n3');
  sim.runUntilConverged();
});

it('services with the highest possible epoch reach the others, and can change', () => {
  const sim = createSimulation({ nodes: 2, registry: true });
  sim.start({ id: 'last', registry: false, via: ['n1'] });
  sim.command('last', {
    kind: 'open-catalogue',
    start: { limits: catalogueDefaults, epoch: epochMax },
  });
  for (const version of [1, 2]) {
    sim.register('last', { web: `${version}` });
    sim.runUntilCataloguesConverged();
    expect(sim.node('n2').catalogue?.head('last')).toMatchObject({ epoch: epochMax, version });
  }
});
