/** Checks the shipped `step` in every reachable state of small scenarios, and shows that each rule is needed. */
// @module-tag long

import { expect, it } from 'vitest';

import { explore } from './explorer/explore.ts';
import { removals, scenarios } from './explorer/scenarios.ts';
import { loadShipped } from './explorer/shipped.ts';
import { nightUnless } from '../../../../support/runner/night.ts';

const timeout = 300_000;

/** It has the most states, and no removal of a rule needs it. */
const largest = 'three rival ballots';

for (const [name, scenario] of Object.entries(scenarios)) {
  const options = { timeout, ...nightUnless(name !== largest) };
  it(`no read misses a confirmed record, and no epoch has two groups: ${name}`, options, () => {
    const { trace, epoch, kinds } = explore(loadShipped(), scenario);
    expect(trace).toBeUndefined();
    // A scenario in which the last move cannot happen would prove nothing. One without moves is about restoring.
    const { ballots } = scenario;
    expect(epoch).toBe(Math.max(0, ...ballots.map(([from]) => from)) + 1);
    expect(kinds).toContain(ballots.length > 0 ? 'votes' : 'restores');
  });
}

it.for(Object.entries(removals))(
  'the explorer finds a fault without the rule: %s',
  { timeout },
  ([, { scenario, from, to }]) => {
    const { trace } = explore(loadShipped(from, to), scenario);
    expect(trace?.at(-1)).toMatch(/a read without the record|two groups for one epoch/);
  },
);
