/**
 * A day of a cluster in the simulator, with nodes that crash, leave and come back all the time: does
 * anything grow? Sampled at each full hour: the heap after a collection, and the sums over all nodes of
 * armed timers, open exchanges, queued broadcasts and known members.
 */

import { createSimulation } from '../dist/testing/index.js';
import { collectGarbage } from './support/collect-garbage.mjs';
import { growthRow } from './support/slope.mjs';

const hourMs = 3_600_000;
/** One node goes every so often, and is away for so long. */
const churnEveryMs = 60_000;
const awayMs = 40_000;
/** What is sampled, and how much of it would be growth: a share of the mean, and some of its unit. */
const figures = {
  'heap in use, MB': { growthMax: 0.05, slack: 2 },
  'timers of all nodes': { growthMax: 0.05, slack: 50 },
  'exchanges of all nodes': { growthMax: 0.05, slack: 20 },
  'queued broadcasts of all nodes': { growthMax: 0.05, slack: 200 },
  'members, sum of all views': { growthMax: 0.001, slack: 10 },
  'a new tag at all, ms': { growthMax: 0.25, slack: 5 },
};

export default {
  about: 'virtual hours of a simulated cluster with churn: what grows?',
  options: { hours: 24, nodes: 100, services: 0, seed: 1 },
  async run({ hours, nodes, services, seed }) {
    const registry = services > 0;
    // The checks keep past states of services, which would look like growth.
    const checks = registry ? 'none' : 'sampled';
    const sim = createSimulation({
      seed,
      nodes,
      registry,
      checks,
      // Otherwise the simulator caches messages, and that cache is still filling after a day.
      bytes: true,
      trace: 'off',
      eventsKept: 100,
    });
    sim.runUntilConverged();
    const churn = churner(sim, nodes, services);
    const samples = Object.fromEntries(Object.keys(figures).map((name) => [name, []]));
    const startedAt = performance.now();
    for (let hour = 0; hour <= hours; hour += 1) {
      const measured = measure(sim);
      console.log(`${hour} h: ${JSON.stringify(measured)}`);
      for (const [name, value] of Object.entries(measured)) {
        samples[name].push({ at: hour, value });
      }
      if (hour === hours) break;
      for (let ms = 0; ms < hourMs; ms += churnEveryMs) {
        churn();
        sim.run(churnEveryMs);
      }
    }
    sim.runUntilConverged({ withinMs: 600_000 });
    sim.runUntilCataloguesConverged();
    sim.checkAll();
    const wallS = (performance.now() - startedAt) / 1_000;
    // The first hour fills windows and lists that are bounded.
    const rows = Object.entries(figures).map(([name, bounds]) =>
      growthRow(name, samples[name].slice(1), bounds),
    );
    const { packets, streams } = sim.traffic;
    return {
      ok: rows.every(({ ok }) => ok),
      ran: hours,
      lines: [
        `${hours} virtual hours of ${nodes} nodes, one away every minute: ${packets} packets, ` +
          `${streams} streams, ${wallS.toFixed(0)} s of wall time`,
        ...rows.map(({ line }) => line),
      ],
    };
  },
};

/** Has the next node crash, or leave; it comes back with no memory of before. The first stays. */
function churner(sim, nodes, services) {
  let turn = 0;
  return () => {
    turn += 1;
    const id = `n${2 + (turn % (nodes - 1))}`;
    if (turn % 2 === 0) sim.crash(id);
    else sim.leave(id);
    sim.at(awayMs, () => {
      if (!sim.node(id).isUp) sim.restart(id, { via: ['n1'] });
      for (let count = 0; count < services; count += 1)
        sim.register(id, { [`${turn}-${count}`]: id });
    });
  };
}

function measure(sim) {
  collectGarbage();
  const all = sim.liveNodes.map((node) => node.stats());
  const sum = (value) => all.reduce((total, stats) => total + value(stats), 0);
  return {
    'heap in use, MB': process.memoryUsage().heapUsed / 1e6,
    'timers of all nodes': sum(({ timers }) => timers),
    'exchanges of all nodes': sum(({ exchanges }) => exchanges),
    'queued broadcasts of all nodes': sum(
      (stats) => stats.nodeQueue + stats.intentQueue + stats.eventQueue + stats.queryQueue,
    ),
    'members, sum of all views': sum(({ members }) => members),
    'a new tag at all, ms': tagDelayMs(sim),
  };
}

function tagDelayMs(sim) {
  sim.setTags('n1', { at: `${sim.now}` });
  return sim.runUntilConverged({ everyMs: 1 });
}
