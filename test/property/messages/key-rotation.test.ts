/** A key rotation that follows the manual loses no traffic, and no key operation reports a false success. */
// @module-tag long

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { cases } from '../../support/runner/cases.ts';
import { expectOverall } from '../../support/runner/counterexample.ts';
import { size } from '../../support/runner/night.ts';
import { chaos, live } from './key-chaos.ts';
import { KeyCluster, bytesOf, keyOf } from './key-cluster.ts';
import { Operator, disturbance } from './rotation.ts';
import type { Stage, Turn } from './rotation.ts';

const stages: readonly Stage[] = ['install', 'use', 'remove'];

/** Rotations, some given up after the new key was installed or used; each with its disturbances. */
const rotations = fc.array(
  fc.record({
    until: fc.constantFrom(
      'remove' as const,
      'remove' as const,
      'use' as const,
      'install' as const,
    ),
    asker: fc.nat(7),
    disturbances: fc.array(fc.array(disturbance, { maxLength: 3 }), {
      minLength: 3,
      maxLength: 3,
    }),
  }),
  { minLength: 1, maxLength: 3 },
);

const careful = fc
  .record({
    seed: fc.nat(0xffff),
    nodes: fc.integer({ min: 3, max: 6 }),
    lossRate: fc.constantFrom(0, 0.1),
    rotations,
  })
  .map(({ rotations: list, ...rest }) => {
    const turns: Turn[] = [];
    let primary = keyOf(0);
    for (const [index, { until, asker, disturbances }] of list.entries()) {
      const key = keyOf(index + 1);
      const old = primary;
      for (const [number, stage] of stages.slice(0, stages.indexOf(until) + 1).entries()) {
        if (stage === 'use') primary = key;
        const during = disturbances[number] ?? [];
        turns.push({ stage, key: stage === 'remove' ? old : key, asker, disturbances: during });
      }
    }
    const text = turns.map(({ stage, key, asker, disturbances }) => {
      const during = disturbances.map((each) => JSON.stringify(each)).join(', ');
      return `  ${stage} ${key.slice(0, 4)} asked by the live node ${asker}, during it: ${during}`;
    });
    const head = `seed ${rest.seed}: ${rest.nodes} nodes, ${rest.lossRate} lost`;
    const print = (): string => `\n${[head, ...text].join('\n')}\n`;
    return { ...rest, turns, [fc.toStringMethod]: print };
  });

it('a key rotation loses no event and fails no live node, if each step waits for success', async () => {
  await fc.assert(
    fc.property(careful, ({ seed, nodes, lossRate, turns }) => {
      const first = keyOf(0);
      const cluster = new KeyCluster({ seed, nodes, keys: [bytesOf(first)], trace: 'full' });
      const operator = new Operator(cluster, [first], lossRate);
      for (const turn of turns) operator.perform(turn);
      operator.settle();
      const { sim } = cluster;
      const problem = operator.deliveries.wrong();
      if (problem !== undefined) sim.fail(problem);
      const [primary = '', ...others] = operator.file;
      for (const { id } of sim.liveNodes) {
        const [own, ...rest] = cluster.keysOf(id);
        expect({ id, own, rest: rest.toSorted() }).toEqual({
          id,
          own: primary,
          rest: others.toSorted(),
        });
      }
      // Not one packet or stream that its reader had no key for.
      expect(operator.unread()).toEqual([]);
      sim.checkAll();
    }),
    { numRuns: cases(size({ ci: 20, night: 60 })) },
  );
});

it('a key operation never reports success if a member refused or was silent, or a list was truncated', async () => {
  const outcomes = { successes: 0, silent: 0, refused: 0, truncated: 0 };
  await fc.assert(
    fc.property(chaos, (scenario) => live(scenario, outcomes)),
    { numRuns: cases(size({ ci: 25, night: 80 })) },
  );
  expectOverall(() =>
    expect(Math.min(...Object.values(outcomes))).toBeGreaterThan(size({ ci: 3, night: 10 })),
  );
});

const wrongOrder = fc.record({
  seed: fc.nat(0xffff),
  nodes: fc.integer({ min: 3, max: 6 }),
  asker: fc.nat(2),
  relayFactor: fc.nat(2),
  bytes: fc.constantFrom(16 as const, 24 as const, 32 as const),
});

it('a node refuses to use a missing key or to remove the primary one, and changes nothing', async () => {
  await fc.assert(
    fc.property(wrongOrder, ({ seed, nodes, asker, relayFactor, bytes }) => {
      const [first, second] = [keyOf(0, bytes), keyOf(1, bytes)];
      const cluster = new KeyCluster({ seed, nodes, keys: [bytesOf(first), bytesOf(second)] });
      const { sim } = cluster;
      sim.runUntilConverged();
      const refusals = [
        ['use', keyOf(2), 'requested key is not in the keyring'],
        ['remove', first, 'removing the primary key is not allowed'],
        ['install', keyOf(2).slice(0, 12), 'key size must be 16, 24 or 32 bytes'],
      ] as const;
      for (const [operation, key, words] of refusals) {
        const asked = cluster.ask(`n${asker + 1}`, operation, key, relayFactor);
        sim.runUntil(() => asked.pending.result !== undefined);
        const report = cluster.reportOf(asked);
        if (report === undefined) return sim.fail('there is no report');
        // Gossip is sent to members at random: now and then it misses one, who is named as silent.
        expect(report.silent.length).toBeLessThan(nodes - 1);
        expect(report.errors).toBe(nodes - report.silent.length);
        expect(new Set(report.messages.values())).toEqual(new Set([words]));
        for (const { id } of sim.liveNodes) expect(cluster.keysOf(id)).toEqual([first, second]);
      }
      return undefined;
    }),
    { numRuns: cases(40) },
  );
});
