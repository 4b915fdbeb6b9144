/** A bad instance gets its turns back while the others are full. That ends when they have room again. */

import { expect, it } from 'vitest';

import { play, shareOf } from './fleet.ts';
import type { Call, Scene } from './fleet.ts';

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

it.each<[string, Partial<Scene>, number]>([
  [
    '30 s after the last timeout in a queue',
    { loadAt: (now) => (now < 10_000 ? 1.4 : 0.2), workers: () => 1, timeoutMs: 500 },
    30_000,
  ],
  [
    '2 minutes after the last refusal',
    { refuses: (_, now, random) => (now < 10_000 && random() < 0.01 ? 429 : undefined) },
    120_000,
  ],
])('the strict order of turns ends %s', async (_, scene, forMs) => {
  // All requests cost the same, because a few late responses from one instance also shift the turns.
  const calls = await play({ seconds: 150, cost: () => 20, ...scene });
  const endsAt = (calls.findLast(({ status }) => status !== 200)?.at ?? NaN) + forMs;
  expect(outOfTurn(calls.filter(({ at }) => at > 20_000 && at < endsAt - 1_000))).toBe(0);
  expect(outOfTurn(calls.filter(({ at }) => at > endsAt + 1_000))).toBeGreaterThan(50);
});

/** The percentage of the calls that went to another instance than the call one round of five earlier. */
function outOfTurn(calls: readonly Call[]): number {
  const sent = calls.toSorted((a, b) => a.at - b.at);
  const moved = sent.slice(5).filter(({ instance }, index) => instance !== sent[index]?.instance);
  return (100 * moved.length) / (sent.length - 5);
}
