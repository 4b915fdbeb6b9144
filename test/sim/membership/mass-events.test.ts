/** The mass events in a small fleet. `npm run stress -- mass-events` runs them in a large one. */
// @module-tag long

import { expect, it } from 'vitest';

import { createSimulation } from '../../../src/testing/index.ts';
import { Fleet, massEvents } from '../../support/simulation/mass-events.ts';

it.each(Object.entries(massEvents))(
  'a fleet of forty survives the scenario "%s"',
  (_, scenario) => {
    const fleet = new Fleet(40, 1);
    fleet.start();
    expect(Math.max(...Object.values(scenario(fleet)))).toBeLessThan(60_000);
    expect(fleet.sim.liveNodes).toHaveLength(40);
  },
);

it('a change overtakes the services of a fleet that has just started', () => {
  // While members come, the receivers are drawn. So the last member needs from one to five rounds, by chance.
  const times = [1, 2, 3, 4].map((seed) => new Fleet(150, seed).start()['a change at all']!);
  expect(times.reduce((sum, ms) => sum + ms) / times.length).toBeLessThanOrEqual(500);
});

it('a settled fleet has no events at first, and notices a crash at once', () => {
  const sim = createSimulation();
  sim.startSettled(20);
  sim.assertConverged();
  sim.run(2_000);
  expect(sim.liveNodes.flatMap(({ events }) => events)).toEqual([]);
  sim.crash('n7');
  expect(sim.runUntilConverged()).toBeLessThan(500);
});

it('not every member dials every old address of a fleet that moves', () => {
  const sim = createSimulation({ checks: 'none', trace: 'off' });
  sim.startSettled(100);
  const moved = [...sim.nodes.keys()].slice(30);
  for (const id of moved) sim.crash(id, { host: true });
  sim.runUntilConverged();
  const before = sim.traffic.streams;
  for (const [index, id] of moved.entries()) {
    sim.restart(id, { ip: `10.200.0.${index + 1}`, via: ['n1'] });
    sim.run(100);
  }
  sim.runUntilConverged();
  expect(sim.traffic.streams - before).toBeLessThan(30 * moved.length);
});

it('a newcomer to a large fleet gossips only itself, and soon fetches what it has missed', () => {
  const sim = createSimulation({ checks: 'none', profile: { pushPullIntervalMs: 3_600_000 } });
  sim.startSettled(70);
  const newcomer = sim.start({ id: 'new', via: ['n1'] });
  sim.run(10);
  expect(newcomer.stats()).toMatchObject({ members: 71, nodeQueue: 1 });
  sim.faults.isolate(['new']);
  sim.setTags('n2', { role: 'missed' });
  sim.run(1_500);
  sim.faults.heal();
  expect(newcomer.members.get('n2')?.tags.size).toBe(0);
  sim.runUntilConverged({ withinMs: 3_000 });
});
