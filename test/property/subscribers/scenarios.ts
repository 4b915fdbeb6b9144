/** Scenarios in which two members restart, move and change, while programs subscribe in every way. */

import * as fc from 'fast-check';

import { waits } from '../../support/runner/waits.ts';

/** The members that things happen to. */
export const subjects = ['a', 'b'] as const;
/** The members that keep running. The observer reads from one of them. */
export const witnesses = ['watcher', 'spare'] as const;

export type Subject = (typeof subjects)[number];
export type Witness = (typeof witnesses)[number];
export type Ending = 'stop' | 'kill' | 'power-loss';

export interface Restart {
  readonly kind: 'restart';
  readonly server: Subject;
  /** How the old process ends, if it still runs. */
  readonly ending: Ending;
  readonly downMs: number;
  readonly tags: 'same' | 'other' | 'other-after-the-join';
  readonly address: 'same' | 'other';
  /** A registry adds a tag, so a late one causes an update right after the join. */
  readonly registry: 'at-once' | 'after-ready';
}

export type Change =
  | Restart
  | { readonly kind: 'end'; readonly server: Subject; readonly ending: Ending }
  | { readonly kind: 'set-tags'; readonly server: Subject }
  | { readonly kind: 'force-leave'; readonly server: Subject; readonly prune: boolean }
  /** Ends the watcher's worker thread. */
  | { readonly kind: 'lose-thread' };

export interface Step {
  readonly change: Change;
  readonly thenMs: number;
  /** When further consumers subscribe on the watcher, in ms after the change. */
  readonly subscribeAfterMs: number | undefined;
  /** Whether the machines spend the step as JSON. */
  readonly isStored: boolean;
  /** If set, the observer has no source during the step, and then reads from this member. */
  readonly nextSource: Witness | undefined;
}

export interface Scenario {
  readonly seed: number;
  /** Whether a proxy takes all TCP connections. */
  readonly isProxied: boolean;
  readonly steps: readonly Step[];
}

const server = fc.constantFrom(...subjects);
const ending = fc.constantFrom<Ending>('kill', 'stop', 'power-loss');
const sometimes = <T>(value: fc.Arbitrary<T>): fc.Arbitrary<T | undefined> =>
  fc.oneof(fc.constant(undefined), value);

const restart: fc.Arbitrary<Restart> = fc.record({
  kind: fc.constant('restart'),
  server,
  ending,
  downMs: waits(500, 900, 2_500, 9_000),
  tags: fc.constantFrom('same', 'other', 'other-after-the-join'),
  address: fc.constantFrom('same', 'other'),
  registry: fc.constantFrom('at-once', 'after-ready'),
});

const change: fc.Arbitrary<Change> = fc.oneof(
  { weight: 8, arbitrary: restart },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('end'), server, ending }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('set-tags'), server }) },
  {
    weight: 4,
    arbitrary: fc.record({ kind: fc.constant('force-leave'), server, prune: fc.boolean() }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('lose-thread') }) },
);

const step: fc.Arbitrary<Step> = fc.record({
  change,
  thenMs: waits(1_500, 4_000, 9_000),
  subscribeAfterMs: sometimes(fc.constantFrom(0, 300, 3_000)),
  isStored: fc.boolean(),
  nextSource: sometimes(fc.constantFrom(...witnesses)),
});

export const scenarios: fc.Arbitrary<Scenario> = fc.record({
  seed: fc.integer({ min: 1, max: 1_000_000 }),
  isProxied: fc.boolean(),
  steps: fc.array(step, { minLength: 1, maxLength: 8, size: 'max' }),
});
