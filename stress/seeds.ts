/** One scenario of the property about seeds with many simulated nodes, and what their seeds cost afterwards. */

import { playSeedScenario } from '../test/property/cluster/seed-scenarios.ts';
import type { SeedStep } from '../test/property/cluster/seed-scenarios.ts';
import { stressScenario, tableLines } from './support/scenario.ts';

const settlingMs = 150_000;
const minutes = 2;

export default stressScenario({
  about:
    'simulated nodes start as islands, are cut, stopped and restarted: do seeds make them one?',
  options: { nodes: 1_000, seed: 1 },
  async run({ nodes, seed }) {
    const step = (kind: SeedStep['kind'], first = 0, share = 0, thenMs = 0): SeedStep => ({
      kind,
      first: Math.floor(first * nodes),
      share,
      thenMs,
    });
    const steps = [
      step('islands'),
      step('start', 0, 0.6, 3_000),
      step('cut', 0.9, 0.1),
      step('some'),
      step('start', 0.6, 0.4, 5_000),
      step('error'),
      step('stop', 0.2, 0.02, 1_000),
      step('crash', 0.4, 0.02, 5_000),
    ];
    const { cluster, tookMs } = await playSeedScenario({ seed, nodes, steps });
    const cost = async (): Promise<readonly [lookUps: number, dials: number]> => {
      const all = await cluster.until(
        Promise.all(cluster.names.map((name) => cluster.node(name).stats())),
      );
      const sources = all.flatMap(({ seeds }) => seeds);
      return [
        sources.reduce((sum, { lookUps }) => sum + lookUps, 0),
        sources.reduce((sum, { joins, joinFailures }) => sum + joins + joinFailures, 0),
      ];
    };
    await cluster.run(settlingMs);
    const [lookUpsBefore, dialsBefore] = await cost();
    await cluster.run(minutes * 60_000);
    const [lookUpsAfter, dialsAfter] = await cost();
    const lookUps = (lookUpsAfter - lookUpsBefore) / nodes / minutes;
    const dials = dialsAfter - dialsBefore;
    const head = [
      'nodes',
      'one cluster after',
      'dials a node until then',
      'look-ups a node and minute at rest',
      'dials at rest',
    ];
    const row = [
      nodes,
      `${(tookMs / 1_000).toFixed(1)} s`,
      (dialsBefore / nodes).toFixed(1),
      lookUps.toFixed(2),
      dials,
    ];
    return {
      ok: lookUps <= 1 && dials === 0,
      ran: cluster.names.length,
      lines: tableLines(head, [row]),
    };
  },
});
