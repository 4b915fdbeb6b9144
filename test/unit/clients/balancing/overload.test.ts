/**
 * The default strategy serves as many requests as round robin under overload: `stress/timed/overload.test.ts` in
 * virtual time.
 */

import { expect, it } from 'vitest';

import { play } from '../../../support/clients/fleet.ts';
import type { Call, Scenario } from '../../../support/clients/fleet.ts';

const answered = (calls: readonly Call[]) => calls.filter(({ status }) => status === 200).length;

it.each([1, 2, 3])(
  'three overloaded servers answer as many requests as by round robin (seed %i)',
  async (seed) => {
    // The servers can answer 60 requests a second.
    const scenario: Scenario = {
      seed,
      seconds: 45,
      perSecond: 75,
      loadAt: (now) => (now < 30_000 ? 1 : 0.4),
      instances: [{}, {}, {}],
      workers: () => 1,
      cost: () => 50,
      timeoutMs: 10_000,
      isAborted: true,
    };
    const baseline = answered(await play(scenario, { strategy: 'round-robin' }));
    expect(answered(await play(scenario))).toBeGreaterThan(0.97 * baseline);
  },
);
