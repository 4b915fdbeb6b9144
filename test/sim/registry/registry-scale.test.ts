/**
 * A thousand services of a hundred nodes: how long the first exchange takes, how long a change takes to be
 * known everywhere, and what it costs. Prints what it measured; the bounds are those of the convergence
 * that Serf's own simulator predicts for gossip to 3 of 100 nodes each 200 ms, plus a fifth.
 */
// @module-tag long

import { describe, expect, it } from 'vitest';
import { Engine } from '../../../src/core/engine.ts';
import type { Input } from '../../../src/core/input.ts';
import { createSimulation } from '../../../src/testing/index.ts';
import type { Simulation, SimulationOptions } from '../../../src/testing/index.ts';
import type { EngineFactory } from '../../../src/testing/nodes/world.ts';

const nodes = 100;
const servicesEach = 10;
/** A record of ordinary size. */
const recordBytes = 300;
/** When 99 % of 100 nodes know, by the formula: on a quiet network, and with 30 % of packets lost. */
const formulaMs = 1_230;
const formulaLossyMs = 1_750;
const tolerance = 1.2;
/** When all know without a single push that arrives. */
const digestMs = 8_000;
/** What the side channel may take of each node each way. */
const bytesPerSecondMax = 8 * 1_024;
/** How much more than the mean chance sends to the one of 100 that it sends most to, in some seconds. */
const luck = 1.4;
/** The Serf message type that carries the side channel. */
const sideChannelType = 200;

const ids = Array.from({ length: nodes }, (_, index) => `n${index + 1}`);

function print(what: string, figures: Readonly<Record<string, number | string>>): void {
  const text = Object.entries(figures).map(([name, value]) => `${name} ${value}`);
  process.stdout.write(`  ${what}: ${text.join(', ')}\n`);
}

/** Bytes of the side channel that came in packets, by node. */
function receivedBytes() {
  const byName = new Map<string, number>();
  const createEngine: EngineFactory = (options, dependencies, now) => {
    const engine = new Engine(options, dependencies, now);
    const step = engine.step.bind(engine);
    const count = (input: Input): void => {
      if (input.kind !== 'packet') return;
      for (const message of input.messages) {
        if (message.kind !== 'user' || message.payload[0] !== sideChannelType) continue;
        byName.set(options.name, (byName.get(options.name) ?? 0) + message.payload.length);
      }
    };
    engine.step = (input, at) => {
      count(input);
      return step(input, at);
    };
    return engine;
  };
  return { byName, createEngine };
}

/** `count` records of a node, told apart by `mark`. */
function services(mark: string, count = servicesEach): Record<string, string> {
  const text = mark.padEnd(recordBytes, '.');
  return Object.fromEntries(Array.from({ length: count }, (_, index) => [`s${index}`, text]));
}

/** A hundred nodes that know each other and a thousand services. */
function cluster(options: SimulationOptions = {}): Simulation {
  const sim = createSimulation({
    seed: 6,
    nodes,
    registry: true,
    checks: 'sampled',
    trace: 'off',
    eventsKept: 0,
    // Measured is the catalogue: nobody dies here.
    limits: { tethers: false },
    ...options,
  });
  sim.runUntilConverged({ withinMs: 60_000, everyMs: 250 });
  for (const id of ids) sim.register(id, services(`${id} 0`));
  return sim;
}

/** Changes one service of an owner, and returns when each other node knew, in ms from then on. */
function change(sim: Simulation, owner: string, withinMs: number): number[] {
  const begin = sim.now;
  const waiting = new Set(ids.filter((id) => id !== owner));
  const tookMs: number[] = [];
  const before = sim.node(owner).catalogue?.self.version ?? 0;
  sim.register(owner, { s0: `${owner} at ${begin}`.padEnd(recordBytes, '.') });
  const stops = [...waiting].map((id) =>
    sim.node(id).onOutput((told) => {
      if (told.kind !== 'catalogue-changed' || told.owner !== owner || !waiting.has(id)) return;
      if ((sim.node(id).catalogue?.head(owner)?.version ?? 0) <= before) return;
      waiting.delete(id);
      tookMs.push(sim.now - begin);
    }),
  );
  sim.runUntil(() => waiting.size === 0, { withinMs, everyMs: 20, what: 'a change known to all' });
  for (const stop of stops) stop();
  return tookMs;
}

function quantile(values: readonly number[], share: number): number {
  const sorted = values.toSorted((a, b) => a - b);
  return sorted[Math.min(sorted.length - 1, Math.ceil(share * sorted.length) - 1)] ?? NaN;
}

/** Makes changes one after the other; tells when 99 % of the nodes knew each, and when all did. */
function measure(sim: Simulation, what: string, count: number, withinMs: number) {
  const took = Array.from({ length: count }, (_, index) => {
    const tookMs = change(sim, ids[(index * 37 + 5) % nodes] as string, withinMs);
    sim.run(300);
    return tookMs;
  });
  const all = took.map((tookMs) => quantile(tookMs, 1));
  const figures = {
    p50: quantile(took.flat(), 0.5),
    p99: quantile(took.flat(), 0.99),
    p50All: quantile(all, 0.5),
    p99All: quantile(all, 0.99),
    maxAll: quantile(all, 1),
  };
  const ms = (value: number): string => `${value.toFixed(0)} ms`;
  print(`${what}, ${count} changes`, {
    'half of the nodes after': ms(figures.p50),
    '99 % after': ms(figures.p99),
    'all after (median)': ms(figures.p50All),
    'all after (p99)': ms(figures.p99All),
  });
  return figures;
}

/** Bytes a second of the side channel while `run` runs: of the node that sent most and received most. */
function bandwidth(
  sim: Simulation,
  received: ReadonlyMap<string, number>,
  run: () => void,
): { readonly sent: number; readonly received: number; readonly mean: number } {
  const sentBy = (id: string): number => sim.node(id).catalogue?.stats().packetBytesSent ?? 0;
  const sentBefore = new Map(ids.map((id) => [id, sentBy(id)]));
  const receivedBefore = new Map(received);
  const begin = sim.now;
  run();
  const seconds = (sim.now - begin) / 1_000;
  const sent = ids.map((id) => (sentBy(id) - (sentBefore.get(id) ?? 0)) / seconds);
  const got = ids.map((id) => ((received.get(id) ?? 0) - (receivedBefore.get(id) ?? 0)) / seconds);
  const mean = sent.reduce((sum, each) => sum + each, 0) / sent.length;
  return { sent: Math.max(...sent), received: Math.max(...got), mean };
}

describe(`${nodes * servicesEach} services of ${nodes} nodes`, () => {
  it('reach all nodes within 15 s, and a later newcomer within 1 s', () => {
    const sim = cluster();
    const bulkMs = sim.runUntilCataloguesConverged({ withinMs: 30_000 });
    sim.start({ id: 'late', via: ['n7'] });
    const late = sim.node('late');
    const hasAll = (): boolean => late.catalogue?.stats().services === nodes * servicesEach;
    const joinMs = sim.runUntil(hasAll, { withinMs: 10_000, everyMs: 10 });
    const { bytes } = late.catalogue?.stats() ?? { bytes: 0 };
    print('all at once', {
      'registered everywhere after': `${bulkMs} ms`,
      'a node that joins has all after': `${joinMs} ms`,
      'encoded bytes': bytes,
    });
    expect(bulkMs).toBeLessThanOrEqual(15_000);
    expect(joinMs).toBeLessThanOrEqual(1_000);
    sim.runUntilCataloguesConverged({ withinMs: 5_000 });
    sim.checkAll();
  });

  it('spread a change within the time that the formula predicts', () => {
    const sim = cluster();
    sim.runUntilCataloguesConverged({ withinMs: 30_000 });
    const quiet = measure(sim, 'a quiet network', 60, 15_000);
    sim.faults.network({ lossRate: 0.3 });
    const lossy = measure(sim, '30 % lost', 40, 15_000);
    expect(quiet.p99).toBeLessThanOrEqual(formulaMs * tolerance);
    expect(quiet.p99All).toBeLessThanOrEqual(formulaMs * tolerance);
    expect(lossy.p99).toBeLessThanOrEqual(formulaLossyMs * tolerance);
    expect(lossy.p99All).toBeLessThanOrEqual(formulaLossyMs * tolerance);
    sim.checkAll();
  });

  it('stay within the budget of bytes, however often they change', () => {
    const { byName, createEngine } = receivedBytes();
    const sim = cluster({ createEngine, registry: { bytesPerSecondMax } });
    sim.runUntilCataloguesConverged({ withinMs: 30_000 });
    sim.run(15_000);
    /** One change of some node after the other. */
    const changing = (everyMs: number, forMs: number) => (): void => {
      for (let count = 0; count < forMs / everyMs; count += 1) {
        const text = `${sim.now} ${count}`.padEnd(recordBytes, '.');
        sim.register(ids[(count * 37) % nodes] as string, { s1: text });
        sim.run(everyMs);
      }
    };
    const idle = bandwidth(sim, byName, () => sim.run(20_000));
    const steady = bandwidth(sim, byName, changing(1_000, 20_000));
    // Far more than the budget carries as pushes: the digests take over. First the burst is used up.
    changing(50, 5_000)();
    const flooded = bandwidth(sim, byName, changing(50, 15_000));
    const settledMs = sim.runUntilCataloguesConverged({ withinMs: digestMs });
    const rates = { idle, 'one change a second': steady, 'twenty a second': flooded };
    for (const [what, { mean, sent, received }] of Object.entries(rates)) {
      print(`bytes a second of packets, ${what}`, {
        'mean of all': mean.toFixed(0),
        'most sent by one': sent.toFixed(0),
        'most received by one': received.toFixed(0),
      });
      // The bucket of bytes is not as full at the end as it was at the beginning.
      expect(sent).toBeLessThanOrEqual(bytesPerSecondMax * 1.05);
    }
    print('after twenty changes a second', { 'all the same after': `${settledMs} ms` });
    expect(idle.received).toBeLessThanOrEqual(512);
    expect(steady.received).toBeLessThanOrEqual(bytesPerSecondMax);
    // Each sender keeps to its budget; whom chance sends most to gets a little more than the mean.
    expect(flooded.received).toBeLessThanOrEqual(bytesPerSecondMax * luck);
    sim.checkAll();
  });

  it('spread a change in seconds although no push arrives', () => {
    const sim = cluster({ registry: { bytesPerSecondMax: 1, burstBytesMax: 1 } });
    sim.runUntilCataloguesConverged({ withinMs: 30_000 });
    const figures = measure(sim, 'without pushes', 15, 2 * digestMs);
    expect(figures.maxAll).toBeLessThanOrEqual(digestMs);
    sim.checkAll();
  });
});

it('a change spreads within the target time while a fifth of the members come and go (memberlist #299)', () => {
  const sim = cluster({ seed: 299 });
  sim.runUntilCataloguesConverged({ withinMs: 30_000 });
  // Joins, tags and leaves, 20 a second: the gossip of members is never idle.
  for (let count = 0; count < 400; count += 1) {
    sim.at(count * 50, () => {
      const visitor = `v${Math.floor(count / 4) % 20}`;
      const isThere = sim.nodes.get(visitor)?.isUp ?? false;
      if (!sim.nodes.has(visitor)) sim.start({ id: visitor, via: ['n1'], registry: false });
      else if (!isThere) sim.restart(visitor, { via: ['n2'] });
      else if (count % 4 === 3) sim.leave(visitor);
      else sim.setTags(visitor, { count: `${count}` });
    });
  }
  sim.run(1_000);
  const churning = measure(sim, 'while members come and go', 12, 15_000);
  expect(churning.p99).toBeLessThanOrEqual(formulaMs * tolerance);
  expect(churning.p99All).toBeLessThanOrEqual(formulaMs * tolerance);
  sim.checkAll();
});
