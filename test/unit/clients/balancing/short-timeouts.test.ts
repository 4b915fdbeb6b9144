/** Callers with a short timeout avoid a bad instance, but do not overload the others to do so. Time is virtual. */
// @module-tag long

import { describe, expect, it } from 'vitest';

import type { Random } from '../../../../src/utils/random.ts';
import {
  errorsOf,
  firstTakes,
  medianOf,
  play,
  shareOf,
  since,
} from '../../../support/clients/fleet.ts';
import type { Scenario } from '../../../support/clients/fleet.ts';

const inTurns = { strategy: 'random' } as const;
const equal = (count: number) => Array.from({ length: count }, () => ({}));
const firstAnswers = (status: number) => (instance: number) =>
  instance === 0 ? status : undefined;

describe.each([
  ['that the client sees', false],
  ["by the caller's own timer", true],
])('with a short timeout %s', (_, isAborted) => {
  const fails = (share: number): Partial<Scenario> => ({
    refuses: (instance, now, random) =>
      instance === 0 && now > 3_000 && random() < share ? 500 : undefined,
  });

  // The client learns only by trying that the others cannot carry the load. The margin is the cost of these tries.
  it.each<[string, Partial<Scenario>]>([
    ['fails always', fails(1)],
    ['fails now and then', fails(0.3)],
    ['is twice as slow', { takes: firstTakes(2) }],
  ])('the others are not overloaded to skip an instance that %s', async (__, trouble) => {
    const busy = { seconds: 200, perSecond: 120, instances: equal(3), workers: () => 1 };
    for (const timeoutMs of [50, 100, 300]) {
      const scenario = { ...busy, ...trouble, timeoutMs, isAborted };
      expect(errorsOf(await play(scenario))).toBeLessThan(
        errorsOf(await play(scenario, inTurns)) + 1,
      );
    }
  });

  // Each client sees the queues that the others cause, before it skips anything itself.
  it.each<[string, Partial<Scenario>]>([
    ['hangs', { takes: firstTakes(10_000) }],
    ['is twice as slow', { takes: firstTakes(2) }],
  ])('ten clients do not overload one instance to skip another that %s', async (__, trouble) => {
    const busy = {
      seconds: 200,
      perSecond: 85,
      clients: 10,
      instances: equal(2),
      workers: () => 1,
    };
    for (const timeoutMs of [100, 300]) {
      const scenario = { ...busy, ...trouble, timeoutMs, isAborted };
      // Single runs differ by about a point, so this compares the mean of four.
      let excess = 0;
      for (const seed of [1, 11, 21, 31]) {
        const [aware, plain] = [
          await play({ ...scenario, seed }),
          await play({ ...scenario, seed }, inTurns),
        ];
        excess += (errorsOf(aware) - errorsOf(plain)) / 4;
      }
      expect(excess).toBeLessThan(1);
    }
  });

  it('the others take the part of the load for which they have headroom', async () => {
    const busy = { seconds: 60, perSecond: 105, instances: equal(3), workers: () => 1 };
    const scenario = { ...busy, ...fails(1), timeoutMs: 300, isAborted };
    expect(errorsOf(await play(scenario))).toBeLessThan(
      0.75 * errorsOf(await play(scenario, inTurns)),
    );
  });

  it.each<[string, Partial<Scenario>]>([
    [
      'one call in twenty is too slow',
      { cost: (random) => -33 * Math.log(1 - random()), timeoutMs: 100 },
    ],
    [
      'callers give up at any time',
      { timeoutMs: (random) => (random() < 0.1 ? 40 * random() : 1_000) },
    ],
  ])('a failing instance stays avoided if nothing queues, although %s', async (__, given) => {
    const scenario = { seconds: 60, isAborted, refuses: firstAnswers(503), ...given };
    expect(
      await medianOf(async (seed) => shareOf(await play({ ...scenario, seed }), 0)),
    ).toBeLessThan(1);
  });

  it.each([
    { cause: 'the load has fallen', load: 0.3, isWellBetween: false },
    { cause: 'it was well in between', load: 0.55, isWellBetween: true },
  ])(
    'an instance is skipped again after an overload, if $cause',
    async ({ load, isWellBetween }) => {
      const isWell = (now: number) =>
        now < 3_000 || (isWellBetween && now > 110_000 && now < 130_000);
      const calls = await play({
        seconds: 160,
        perSecond: 120,
        loadAt: (now) => (now < 110_000 ? 1 : load),
        instances: equal(3),
        workers: () => 1,
        refuses: (instance, now) => (instance === 0 && !isWell(now) ? 500 : undefined),
        timeoutMs: 300,
        isAborted,
      });
      expect(errorsOf(since(calls, 131_000))).toBeLessThan(2);
    },
  );

  it.each([1, 5, 9])('two instances that hang stay avoided (seed %i)', async (seed) => {
    const takes: Scenario['takes'] = (instance, cost, now) =>
      instance < 2 && now > 3_000 * (instance + 1) ? 10_000 : cost;
    expect(
      errorsOf(await play({ seconds: 40, timeoutMs: 100, isAborted, takes, seed })),
    ).toBeLessThan(1);
  });

  it('a failing instance stays avoided although long polls time out everywhere', async () => {
    const cost = (random: Random) => (random() < 0.03 ? 10_000 : 20);
    const scenario = { seconds: 60, timeoutMs: 100, isAborted, cost, refuses: firstAnswers(503) };
    expect(
      await medianOf(async (seed) => shareOf(await play({ ...scenario, seed }), 0)),
    ).toBeLessThan(1);
  });
});
