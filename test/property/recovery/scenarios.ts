/**
 * Draws scenarios of ordinary faults. Each scenario uses only some kinds of faults, because a few kinds that repeat reach
 * states that a mix of all kinds misses (Groce and others, "Swarm Testing", ISSTA 2012).
 */

import * as fc from 'fast-check';

import { waits } from '../../support/runner/waits.ts';

/** The faults that end a process. `power` and `suspend` take the whole machine off the network. */
export const endings = ['kill', 'power', 'stop'] as const;
const disturbances = [
  'pause',
  'suspend',
  'cut',
  'one-way',
  'flap',
  'loss',
  'thread',
  'reject',
] as const;
/** After a `leave`, the process keeps running until the server returns. */
const kinds = [...endings, ...disturbances, 'leave', 'emit', 'call'] as const;

/** How a server returns after its process has ended. A `replaced` server has a new name and a new address. */
const returns = ['same', 'moved', 'renamed', 'replaced', 'never'] as const;

export interface Step {
  readonly kind: (typeof kinds)[number];
  /** The step hits the share `share` of the running servers, and at least one, counted from the server `first`. */
  readonly first: number;
  readonly share: number;
  readonly forMs: number;
  readonly back: (typeof returns)[number];
  /** The servers return in a drawn order, this far apart. */
  readonly apartMs: number;
  /** The time until the next step. The faults of several steps can overlap. */
  readonly thenMs: number;
}

/** What a fleet has lived through before its scenario begins. */
export interface Past {
  /** The number of pods that have come and gone. */
  readonly departed: number;
  readonly endings: readonly (typeof endings)[number][];
  /** The number of servers that have started since, at the pods' addresses. */
  readonly young: number;
  /** Whether a second cluster now uses some of the pods' names and addresses. */
  readonly hasNeighbours: boolean;
  /** Whether the pod that returns has a new address. */
  readonly isMoved: boolean;
}

export interface Scenario {
  readonly past?: Past | undefined;
  readonly seed: number;
  readonly nodes: number;
  readonly profile: 'lan' | 'wan' | 'local';
  /** With `none`, an operator joins each new server once. With `one`, the seed is the host name of the first server. */
  readonly seeds: 'none' | 'one' | 'all';
  readonly hasSnapshot: boolean;
  readonly steps: readonly Step[];
  /** A firewall that stays up after the other faults have ended. */
  readonly firewall: 'none' | 'gateways' | 'half-connected';
}

const durations = [1_000, 3_000, 3_000, 8_000, 20_000, 20_000, 45_000, 120_000, 600_000];
const hourMs = 3_600_000;

const sizes = fc.oneof(
  { weight: 12, arbitrary: fc.integer({ min: 1, max: 5 }) },
  { weight: 6, arbitrary: fc.integer({ min: 6, max: 12 }) },
  { weight: 1, arbitrary: fc.integer({ min: 13, max: 30 }) },
);

const swarm = fc.record({
  kinds: fc.subarray([...kinds], { minLength: 1, maxLength: 5 }),
  returns: fc.subarray([...returns], { minLength: 1, maxLength: 3 }),
});

/** A step holds indexes into the scenario's kinds, so that fast-check can shrink the steps and the kinds separately. */
const step = fc.record({
  kind: fc.nat(59),
  back: fc.nat(5),
  first: fc.nat(29),
  share: fc.constantFrom(0, 0, 0, 0.3, 0.5, 0.99, 1),
  forMs: fc.oneof({ weight: 40, arbitrary: waits(...durations) }, fc.constant(hourMs)),
  apartMs: waits(300, 5_000),
  thenMs: waits(1_000, 4_000, 15_000, 70_000),
});

const pasts: fc.Arbitrary<Past> = fc.record({
  departed: fc.oneof(
    { weight: 24, arbitrary: fc.integer({ min: 3, max: 12 }) },
    fc.integer({ min: 13, max: 300 }),
  ),
  endings: fc.subarray([...endings], { minLength: 1 }),
  young: fc.integer({ min: 1, max: 8 }),
  hasNeighbours: fc.boolean(),
  isMoved: fc.boolean(),
});

export const scenarios: fc.Arbitrary<Scenario> = fc
  .record({
    seed: fc.noShrink(fc.nat(2 ** 31 - 1)),
    nodes: fc.noBias(sizes),
    profile: fc.constantFrom('lan', 'lan', 'wan', 'local'),
    seeds: fc.constantFrom('none', 'one', 'all'),
    hasSnapshot: fc.boolean(),
    swarm,
    steps: fc.array(step, { minLength: 1, maxLength: 6, size: 'max' }),
    firewall: fc.oneof(
      { weight: 4, arbitrary: fc.constant('none' as const) },
      fc.constantFrom('gateways', 'half-connected'),
    ),
    // A past takes several times as long to simulate as the rest of a scenario. So few have one, and only small fleets.
    past: fc.oneof({ weight: 19, arbitrary: fc.constant(undefined) }, pasts),
  })
  .map(({ swarm: chosen, steps, ...setUp }) => ({
    ...setUp,
    past: setUp.nodes <= 8 ? setUp.past : undefined,
    steps: steps.map((each) => ({
      ...each,
      kind: chosen.kinds[each.kind % chosen.kinds.length]!,
      back: chosen.returns[each.back % chosen.returns.length]!,
    })),
  }));
