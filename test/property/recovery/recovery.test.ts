/** After any drawn faults have ended, the servers that can find each other become one cluster. */
// @module-tag long

import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { cases } from '../../support/runner/cases.ts';
import { expectOverall } from '../../support/runner/counterexample.ts';
import { size } from '../../support/runner/night.ts';
import { scenarios } from './scenarios.ts';
import type { Scenario } from './scenarios.ts';
import { playScenario } from './play.ts';

/** Large clusters and long outages take seconds each. */
const isQuick = ({ nodes, steps, past }: Scenario): boolean =>
  nodes <= 8 && (past?.departed ?? 0) <= 12 && steps.every(({ forMs }) => forMs <= 120_000);

/** Few generated scenarios have a past, or a cut that only a reconnect to a failed member can heal. */
const longCutWithoutSeeds: Scenario = {
  seed: 1,
  nodes: 3,
  profile: 'lan',
  seeds: 'none',
  hasSnapshot: false,
  past: { departed: 3, endings: ['kill'], young: 1, hasNeighbours: false, isMoved: false },
  steps: [
    { kind: 'cut', first: 0, share: 0.5, forMs: 600_000, back: 'same', apartMs: 0, thenMs: 0 },
  ],
  firewall: 'none',
};

async function expectRecovery(
  drawn: fc.Arbitrary<Scenario>,
  numRuns: number,
  examples: [Scenario][] = [],
): Promise<void> {
  const seen = { pasts: 0, events: 0, firewalls: 0, slowestMs: 0 };
  const property = fc.property(drawn, async (scenario) => {
    const { events, hadFirewall, tookMs } = await playScenario(scenario);
    seen.pasts += Number(scenario.past !== undefined);
    seen.events += events;
    seen.firewalls += Number(hadFirewall);
    seen.slowestMs = Math.max(seen.slowestMs, tookMs);
  });
  await fc.assert(property, {
    numRuns: examples.length + cases(numRuns),
    plugins: [fc.unbiased()],
    examples,
  });
  expectOverall(() => expect(Math.min(...Object.values(seen))).toBeGreaterThan(0));
}

it('a cluster becomes whole again after restarts, moves, pauses and cuts', () =>
  expectRecovery(scenarios.filter(isQuick), size({ ci: 50, night: 100 })));

it.each(['stop', 'kill'] as const)(
  'a fleet in which pods have come and gone behaves like a fresh one (%s)',
  async (ending) => {
    const past = { departed: 4, endings: [ending], young: 6, hasNeighbours: true, isMoved: true };
    const setUp = { seed: 1, nodes: 2, profile: 'lan', seeds: 'one', hasSnapshot: true } as const;
    const { tookMs } = await playScenario({ ...setUp, past, steps: [], firewall: 'none' });
    expect(tookMs).toBe(0);
  },
);

it(
  'a cluster of up to 30 becomes whole again after outages of up to an hour',
  { tags: 'long' },
  () => expectRecovery(scenarios, size({ ci: 60, night: 300 }), [[longCutWithoutSeeds]]),
);

it('members agree on the owners of keys although a firewall hides a refutation from the accuser', async () => {
  const step = {
    back: 'never',
    first: 10,
    share: 0.3,
    forMs: 8_000,
    apartMs: 0,
    thenMs: 0,
  } as const;
  const { hadFirewall } = await playScenario({
    seed: 1_182_858_282,
    nodes: 5,
    profile: 'local',
    seeds: 'all',
    hasSnapshot: false,
    firewall: 'half-connected',
    steps: [
      { ...step, kind: 'power', first: 15 },
      { ...step, kind: 'call', first: 26, share: 0.99, forMs: 1_000, thenMs: 70_000 },
      { ...step, kind: 'suspend', back: 'moved', share: 1, forMs: 600_000, thenMs: 15_000 },
      { ...step, kind: 'call', first: 12, share: 0, forMs: 100 },
      { ...step, kind: 'power', back: 'moved', apartMs: 5_000 },
    ],
  });
  expect(hadFirewall).toBe(true);
});

it.each([
  [5, 18],
  [5, 30],
  [8, 11],
  [8, 13],
])(
  'refutations reach all members although a firewall cuts one member off from some others (%d members, seed %d)',
  async (nodes, seed) => {
    // The half-connected server is the last replacement. Its name decides its place in the ring.
    const step = {
      kind: 'kill',
      back: 'replaced',
      first: 0,
      share: 1,
      forMs: 100,
      apartMs: 300,
      thenMs: 50,
    } as const;
    const setUp = { seed, nodes, profile: 'local', seeds: 'all', hasSnapshot: false } as const;
    const { hadFirewall } = await playScenario({
      ...setUp,
      firewall: 'half-connected',
      steps: [step],
    });
    expect(hadFirewall).toBe(true);
  },
);
