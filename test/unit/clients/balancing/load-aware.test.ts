/** The default strategy in virtual time: it avoids a bad instance, keeps shares equal, and overloads nobody. */
// @module-tag long

import { describe, expect, it } from 'vitest';

import type { Random } from '../../../../src/utils/random.ts';
import {
  errorsOf,
  firstTakes,
  latencyOf,
  medianOf,
  offer,
  play,
  shareOf,
  since,
} from '../../../support/clients/fleet.ts';
import type { Call, Scenario } from '../../../support/clients/fleet.ts';

const inTurns = { strategy: 'random' } as const;
const equal = (count: number) => Array.from({ length: count }, () => ({}));
const firstAnswers = (status: number) => (instance: number) =>
  instance === 0 ? status : undefined;
const canary = [{ weight: 2 }, { weight: 19 }, { weight: 19 }];
const oneAtATime = { perSecond: 5, isOneAtATime: true };

/** Quick routes, slow routes, uploads and long polls. */
function mixed(random: Random): number {
  const kind = random();
  if (kind < 0.7) return 10 + 20 * random();
  if (kind < 0.9) return 300 + 200 * random();
  return kind < 0.95 ? 2_000 : 30_000;
}

function expectEqualShares(calls: readonly Call[], count = 5): void {
  for (let index = 0; index < count; index += 1) {
    expect(Math.abs(shareOf(calls, index) - 100 / count)).toBeLessThan(1);
  }
}

describe('one bad instance', () => {
  it.each<[string, Scenario]>([
    ['is 10 times slower', { seconds: 20, takes: firstTakes(10) }],
    ['is twice as slow', { seconds: 20, takes: firstTakes(2) }],
    ['of two is slow', { seconds: 20, instances: equal(2), takes: firstTakes(10) }],
    ['of fifty is slow', { seconds: 20, instances: equal(50), takes: firstTakes(10) }],
    ['hangs', { seconds: 20, takes: firstTakes(10_000) }],
    [
      'pauses for 300 ms every 2 s',
      {
        seconds: 14,
        takes: (instance, cost, now) =>
          cost + (instance === 0 ? Math.max(0, 300 - ((now + cost + 1_000) % 2_000)) : 0),
      },
    ],
    [
      'is new and cold',
      {
        seconds: 12,
        instances: equal(4),
        events: { 2_000: (node) => offer(node, 4) },
        takes: (instance, cost, now) => cost * (instance === 4 ? Math.max(1, 25 - now / 400) : 1),
      },
    ],
  ])('that %s does not show in the 99th percentile', async (_, scenario) => {
    expect(latencyOf(await play(scenario), 99)).toBeLessThan(31);
    expect(latencyOf(await play(scenario, inTurns), 99)).toBeGreaterThan(50);
  });

  it('that is slow does not show in the 90th percentile when calls are rare', async () => {
    const calls = await play({ seconds: 65, ...oneAtATime, takes: firstTakes(10) });
    expect(latencyOf(calls, 90)).toBeLessThan(31);
  });

  it.each([503, 429])(
    'that answers %i at once fails less than 1 per cent of the calls',
    async (status) => {
      expect(errorsOf(await play({ seconds: 8, refuses: firstAnswers(status) }))).toBeLessThan(1);
    },
  );

  it('that fails is avoided while the queues of the others stay short', async () => {
    const scenario = { seconds: 20, perSecond: 80, instances: equal(2), workers: () => 2 };
    expect(errorsOf(await play({ ...scenario, refuses: firstAnswers(503) }))).toBeLessThan(1);
  });

  it('that fails is avoided again after the others have become slower for good', async () => {
    const takes: Scenario['takes'] = (_, cost, now) => (now > 5_000 ? 2_000 : 20) + cost / 20;
    const calls = await play({ seconds: 60, takes, refuses: firstAnswers(503) });
    expect(errorsOf(since(calls, 40_000))).toBeLessThan(1);
  });

  it('that hangs is avoided although callers cancel half of their requests', async () => {
    const calls = await play({
      seconds: 60,
      cost: (random) => 100 + 5 * random(),
      takes: firstTakes(10_000),
      timeoutMs: (random) => (random() < 0.5 ? 100 * random() : 5_000),
      isAborted: true,
    });
    expect(shareOf(calls, 0)).toBeLessThan(1);
  });

  it('that hangs is avoided although the others turn some requests down', async () => {
    const calls = await play({
      seconds: 60,
      takes: (instance, cost, now) => (instance === 0 && now > 5_000 ? 100_000 : cost),
      refuses: (instance, _, random) => (instance > 0 && random() < 0.005 ? 429 : undefined),
    });
    expect(shareOf(since(calls, 5_000), 0)).toBeLessThan(1);
  });

  it('is found among slow routes and long polls', async () => {
    const calls = await play({ seconds: 20, cost: mixed, takes: firstTakes(10) });
    expect(shareOf(calls, 0)).toBeLessThan(2);
  });

  it('keeps its keys', async () => {
    const keyed = {
      seconds: 5,
      keyOf: (index: number) => (index % 2 ? `${index % 99}` : undefined),
    };
    const ownersOf = (calls: readonly Call[]) =>
      new Set(calls.flatMap(({ key, instance }) => (key ? [`${key} ${instance}`] : [])));
    const troubled = await play({ ...keyed, refuses: firstAnswers(503) });
    expect(ownersOf(troubled)).toEqual(ownersOf(await play(keyed)));
  });
});

describe('shares', () => {
  it('differ by at most one call if calls come one at a time', async () => {
    const calls = await play({ seconds: 200, ...oneAtATime });
    const counts = [0, 1, 2, 3, 4].map((index) => (shareOf(calls, index) * calls.length) / 100);
    expect(Math.max(...counts) - Math.min(...counts)).toBeLessThan(1.01);
  });

  it.each<[string, Omit<Scenario, 'seconds'>]>([
    ['with slow routes, uploads and long polls', { cost: mixed }],
    ['if every fifth call is slow', { cost: (_, index) => (index % 5 === 0 ? 500 : 10) }],
    ['if all fail', { refuses: () => 503 }],
    ['if all begin to fail', { refuses: (_, now) => (now > 3_000 ? 503 : undefined) }],
    [
      'if all fail now and then',
      { refuses: (_, __, random) => (random() < 0.3 ? 503 : undefined) },
    ],
    ['if all become slow', { takes: (_, cost, now) => (now > 3_000 ? 20 * cost : cost) }],
    ['among fifty clients', { clients: 50, perSecond: 600, workers: () => 4 }],
  ])('are equal %s', async (_, scenario) => {
    expectEqualShares(await play({ seconds: 10, ...scenario }));
  });

  it.each<[string, Omit<Scenario, 'seconds'>]>([
    ['fail', { refuses: (instance, now) => (instance === 0 || now > 5_000 ? 503 : undefined) }],
    [
      'are slow',
      { takes: (instance, cost, now) => (instance === 0 || now > 5_000 ? 10 : 1) * cost },
    ],
  ])('are equal again when the others %s too', async (_, scenario) => {
    expectEqualShares(since(await play({ seconds: 12, ...scenario }), 7_000));
  });

  it.each([undefined, mixed])('follow the weights, however fast a canary is', async (cost) => {
    const scenario = {
      seconds: 10,
      instances: canary,
      takes: firstTakes(0.1),
      ...(cost && { cost }),
    };
    expect(shareOf(await play(scenario), 0)).toBeCloseTo(5, 0);
  });

  it.each([2, 3, 5])(
    'of slow calls are even, if these recur in step with %i instances',
    async (count) => {
      const cost: Scenario['cost'] = (_, index) => (index % count === 0 ? 150 : 10);
      const calls = await play({ seconds: 60, instances: equal(count), cost });
      const slow = calls.filter(({ ms }) => ms > 100);
      expectEqualShares(calls, count);
      for (let index = 0; index < count; index += 1)
        expect(shareOf(slow, index)).toBeLessThan(130 / count);
    },
  );

  it('are equal if every fifth call gets 429, whichever instance it reaches', async () => {
    let count = 0;
    expectEqualShares(
      await play({ seconds: 30, refuses: () => (count++ % 5 === 0 ? 429 : undefined) }),
    );
  });

  it('are equal although one connection was slow to open', async () => {
    const cost: Scenario['cost'] = (_, index) => (index === 0 ? 500 : 20);
    expectEqualShares(await play({ seconds: 30, ...oneAtATime, cost }));
  });

  it('leave out an instance of weight 0, unless all have that weight', async () => {
    const scenario = { seconds: 2, instances: [{ weight: 0 }, {}, {}], takes: firstTakes(0.1) };
    expect(shareOf(await play(scenario), 0)).toBe(0);
    expectEqualShares(await play({ seconds: 2, instances: [{ weight: 0 }, { weight: 0 }] }), 2);
  });
});

describe('an instance that has recovered', () => {
  const troubles = (untilMs: number): [string, Omit<Scenario, 'seconds'>][] => [
    [
      'failures',
      { refuses: (instance, now) => (instance === 0 && now < untilMs ? 503 : undefined) },
    ],
    [
      'slowness',
      { takes: (instance, cost, now) => (instance === 0 && now < untilMs ? 9 : 1) * cost },
    ],
  ];

  it.each(troubles(9_500))('from %s has its share within 10 s', async (_, scenario) => {
    expectEqualShares(since(await play({ seconds: 23, ...scenario }), 19_500));
  });

  it.each(troubles(100_000))('from %s has its share within 200 rare calls', async (_, scenario) => {
    expectEqualShares(since(await play({ seconds: 200, ...oneAtATime, ...scenario }), 140_000));
  });
});

describe('round robin does no better', () => {
  it.each<[string, Omit<Scenario, 'seconds'>]>([
    ['near saturation', { perSecond: 450, workers: () => 2 }],
    ['under overload', { perSecond: 310, workers: () => 1, queueMax: 20 }],
    [
      'if the others cannot carry the load of a distant instance',
      { perSecond: 450, workers: (instance) => (instance ? 2 : 20), takes: firstTakes(3) },
    ],
    [
      'if the others shed the load of a small instance',
      {
        perSecond: 350,
        instances: equal(2),
        workers: (instance) => (instance ? 5 : 3),
        queueMax: 2,
      },
    ],
  ])('%s', async (_, given) => {
    const scenario = { seconds: 30, ...given };
    const [aware, plain] = [await play(scenario), await play(scenario, inTurns)];
    expect(errorsOf(aware)).toBeLessThan(errorsOf(plain) + 0.5);
    expect(latencyOf(aware, 90)).toBeLessThan(1.15 * latencyOf(plain, 90));
  });

  it.each([1, 10])(
    'if the others would turn down the load of a distant instance (%i clients)',
    async (clients) => {
      const scenario: Scenario = {
        seconds: 200,
        perSecond: 96,
        clients,
        instances: equal(3),
        cost: () => 100,
        workers: (instance) => (instance === 0 ? 100 : 4),
        takes: (instance, cost, now) => (instance === 0 && now > 5_000 ? 500 : cost),
        queueMax: 8,
      };
      const excess = await medianOf(
        async (seed) =>
          errorsOf(await play({ ...scenario, seed })) -
          errorsOf(await play({ ...scenario, seed }, inTurns)),
      );
      expect(excess).toBeLessThan(0.25);
    },
  );

  it.each([{ timeoutMs: 50 }, { queueMax: 1 }])(
    'in strict order, which spaces the calls most evenly (%j)',
    async (limit) => {
      const scenario = { seconds: 100, perSecond: 175, workers: () => 1, ...limit };
      const strict = await play(scenario, { strategy: 'round-robin' });
      expect(errorsOf(await play(scenario))).toBeLessThan(errorsOf(strict) + 0.5);
    },
  );

  it('if ten clients begin at once to skip two of three instances', async () => {
    const scenario: Scenario = {
      seconds: 40,
      perSecond: 127,
      clients: 10,
      instances: equal(3),
      workers: () => 1,
      timeoutMs: 1_000,
      refuses: (instance, now) => (instance < 2 && now > 5_000 ? 500 : undefined),
    };
    expect(errorsOf(await play(scenario))).toBeLessThan(errorsOf(await play(scenario, inTurns)));
  });

  it.each([30, 100])(
    'if calls would time out in the queues without an instance that fails %i per cent of them',
    async (failing) => {
      const scenario: Scenario = {
        seconds: 40,
        perSecond: 130,
        instances: equal(3),
        workers: () => 1,
        timeoutMs: 1_000,
        refuses: (instance, now, random) =>
          instance === 0 && now > 3_000 && 100 * random() < failing ? 500 : undefined,
      };
      expect(errorsOf(await play(scenario))).toBeLessThan(
        errorsOf(await play(scenario, inTurns)) + 0.5,
      );
    },
  );
});

describe('with outlier detection', () => {
  it.each([{}, inTurns])(
    'a zone that fails loses its calls, and gets them back (%j)',
    async (more) => {
      const instances = ['a', 'a', 'b', 'b', 'b', 'b'].map((zone) => ({ zone }));
      const refuses = (instance: number, now: number) =>
        instance < 2 && now < 5_000 ? 503 : undefined;
      const options = { preferZone: 'a', outlierDetection: { baseEjectionTimeMs: 5_000 }, ...more };
      const calls = await play({ seconds: 22, perSecond: 100, instances, refuses }, options);
      expect(errorsOf(calls.filter(({ at }) => at > 1_000 && at < 5_000))).toBeLessThan(2);
      expect(since(calls, 20_000).filter(({ instance }) => instance >= 2)).toEqual([]);
    },
  );

  it('an instance that is gone does not keep its replacement from being ejected', async () => {
    const replace: Scenario['events'] = {
      2_000: (node) => {
        node.withdraw('n0', 'web');
        offer(node, 5);
      },
    };
    const refuses = (instance: number) => (instance % 5 === 0 ? 503 : undefined);
    const options = { outlierDetection: true, ...inTurns };
    const calls = await play({ seconds: 4, refuses, events: replace }, options);
    expect(calls.filter(({ instance }) => instance === 5)).toHaveLength(5);
  });

  it('an ejection outlasts a spell of maintenance, but not the registration', async () => {
    const events: Scenario['events'] = {
      1_000: (node) => offer(node, 0, { mode: 'maintenance' }),
      1_500: (node) => offer(node, 0),
      3_000: (node) => node.withdraw('n0', 'web'),
      3_500: (node) => offer(node, 0),
    };
    const refuses = (instance: number, now: number) =>
      instance === 0 && now < 1_000 ? 503 : undefined;
    const calls = await play(
      { seconds: 6, refuses, events },
      { outlierDetection: true, ...inTurns },
    );
    expect(
      shareOf(
        calls.filter(({ at }) => at > 1_000 && at < 3_500),
        0,
      ),
    ).toBe(0);
    expectEqualShares(since(calls, 3_500));
  });
});
