/** Among 300 machines, 99 sick ones make no healthy member report a healthy member as failed. */
// @module-tag night

import { expect, it } from 'vitest';
import { seedOr } from '../../support/runner/seed.ts';
import { playSickScenario } from '../../support/simulation/sick-scenarios.ts';

const link = { peers: 1, direction: 'both', protocol: 'all', isAlone: false } as const;

it('99 sick machines among 300 never cause a healthy member to be reported as failed', () => {
  const faults = [
    { kind: 'cut', victims: 0.5, ...link },
    { kind: 'cut', victims: 0.2, ...link, direction: 'in' },
    { kind: 'cut', victims: 0.2, ...link, direction: 'out' },
    { kind: 'cut', victims: 0.5, ...link, peers: 0.9 },
    { kind: 'loss', victims: 0.2, percent: 60, ...link },
    { kind: 'pause', victims: 0.2, percent: 70 },
  ] as const;
  const phases = [{ faults: [...faults], downMs: 20_000, upMs: 2_000 as const, times: 1 as const }];
  const outcome = playSickScenario({ seed: seedOr(1), nodes: 300, sick: 99, phases });
  expect(outcome.falseFailures).toEqual([]);
  expect(outcome.sickFailures).toBeGreaterThan(0);
});
