/** The default strategy in virtual time, where requests wait in queues. */

import { describe, expect, it } from 'vitest';

import {
  errorsOf,
  firstTakes,
  latencyOf,
  play,
  shareOf,
  since,
} from '../../../support/clients/fleet.ts';
import type { Call, Scenario } from '../../../support/clients/fleet.ts';

describe('a busy fleet', () => {
  const busy = { seconds: 30, workers: () => 1 };

  it.each<[string, Partial<Scenario>, number]>([
    [
      'a few requests are dear',
      { cost: (random) => (random() < 0.05 ? 200 : 10), perSecond: 150 },
      0.5,
    ],
    ['one machine is twice as slow', { takes: firstTakes(2), perSecond: 140 }, 0.1],
    [
      'most instances slow down, one by one',
      { perSecond: 65, takes: (one, cost, now) => (one < 3 && now > 4_000 * one ? 3 : 1) * cost },
      0.75,
    ],
  ])('has shorter queues than with round robin if %s', async (_, given, ratio) => {
    const scenario = { ...busy, ...given };
    const strict = await play(scenario, { strategy: 'round-robin' });
    expect(latencyOf(await play(scenario), 90)).toBeLessThan(ratio * latencyOf(strict, 90));
  });

  it('avoids a slow instance although a tenant is over its quota', async () => {
    const refuses: Scenario['refuses'] = (_, __, random) => (random() < 0.005 ? 429 : undefined);
    const calls = await play({ ...busy, perSecond: 100, takes: firstTakes(10), refuses });
    expect(shareOf(calls, 0)).toBeLessThan(1);
  });

  it('avoids a slow instance that has the highest weight', async () => {
    const instances = [{ weight: 3 }, { weight: 2 }, { weight: 1 }];
    const calls = await play({ seconds: 20, instances, takes: firstTakes(10) });
    expect(shareOf(since(calls, 1_000), 0)).toBeLessThan(1);
  });
});

describe('equal, healthy servers get no longer queues than with round robin', () => {
  const meanOf = (calls: readonly Call[]): number =>
    calls.reduce((sum, { ms }) => sum + ms, 0) / calls.length;

  it.each([1, 11, 21])('if most calls take 2 s and the others 5 ms (seed %i)', async (seed) => {
    const scenario: Scenario = {
      seconds: 190,
      perSecond: 16,
      instances: [{}, {}, {}, {}],
      workers: () => 8,
      cost: (random) => (random() < 0.8 ? 2_000 : 5) * (0.5 + random()),
      timeoutMs: 5_000,
      isAborted: true,
      seed,
    };
    const [aware, strict] = [
      await play(scenario),
      await play(scenario, { strategy: 'round-robin' }),
    ];
    expect(errorsOf(aware)).toBeLessThan(1);
    expect(meanOf(aware)).toBeLessThan(1.25 * meanOf(strict));
  });

  it.each([1, 11, 21])('if streams need a worker to begin (seed %i)', async (seed) => {
    const streamMs = 10_000;
    const scenario: Scenario = {
      seconds: 75,
      perSecond: 41,
      instances: [{}, {}, {}, {}, {}, {}],
      workers: () => 4,
      cost: (random) => 500 * (0.1 + 2.7 * random() ** 2),
      streams: () => streamMs,
      headersTimeoutMs: 5_000,
      isAborted: true,
      seed,
    };
    const [aware, strict] = [
      await play(scenario),
      await play(scenario, { strategy: 'round-robin' }),
    ];
    expect(errorsOf(aware)).toBeLessThan(1);
    expect(meanOf(aware) - streamMs).toBeLessThan(1.5 * (meanOf(strict) - streamMs));
  });
});
