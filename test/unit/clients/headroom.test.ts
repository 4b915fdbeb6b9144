/** A bad instance gets its turns back while the others are full. That ends when they have room again. */

import { expect, it } from 'vitest';

import { play, shareOf } from './fleet.ts';

it('a slow instance is avoided again 2 minutes after the others last turned a request down', async () => {
  const calls = await play({
    seconds: 150,
    takes: (instance, cost) => (instance === 0 ? 10 * cost : cost),
    refuses: (instance, now, random) =>
      instance > 0 && now < 10_000 && random() < 0.01 ? 429 : undefined,
  });
  expect(
    shareOf(
      calls.filter(({ at }) => at > 20_000 && at < 120_000),
      0,
    ),
  ).toBeGreaterThan(19);
  expect(
    shareOf(
      calls.filter(({ at }) => at >= 131_000),
      0,
    ),
  ).toBeLessThan(1);
});

it('a failing instance is avoided again after an overload, although the timeout is close to the usual latency', async () => {
  const calls = await play({
    seconds: 180,
    perSecond: 120,
    loadAt: (now) => (now < 20_000 ? 1 : 0.1),
    instances: [{}, {}, {}],
    workers: () => 1,
    refuses: (instance) => (instance === 0 ? 500 : undefined),
    timeoutMs: 60,
  });
  expect(
    shareOf(
      calls.filter(({ at }) => at > 20_000 && at < 45_000),
      0,
    ),
  ).toBeGreaterThan(30);
  expect(
    shareOf(
      calls.filter(({ at }) => at >= 90_000),
      0,
    ),
  ).toBeLessThan(2);
});
