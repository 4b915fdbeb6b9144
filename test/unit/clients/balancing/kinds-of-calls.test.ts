/** Quick wrong answers, streams, long polls and shared errors do not mislead the balancer. Time is virtual. */

import { describe, expect, it } from 'vitest';

import type { ClientOptions } from '../../../../src/clients/client-options.ts';
import {
  errorsOf,
  latencyOf,
  medianOf,
  percent,
  play,
  shareOf,
  since,
} from '../../../support/clients/fleet.ts';
import type { Call, Scenario } from '../../../support/clients/fleet.ts';

const weighing = (weights: readonly number[]) => weights.map((weight) => ({ weight }));

describe.each([20, 400])('at %i calls a second', (perSecond) => {
  it.each([
    { weights: [1, 1, 1], ms: 40, share: 100 / 3 },
    { weights: [1, 1, 1], ms: 10, share: 100 / 3 },
    { weights: [1, 1, 1, 1, 1], ms: 40, share: 20 },
    { weights: [3, 2, 1], ms: 40, share: 50 },
    { weights: [1, 4], ms: 40, share: 20 },
  ])(
    'the first of $weights keeps its share if it answers at once instead of in $ms ms',
    async ({ weights, ms, share }) => {
      const calls = await play({
        seconds: 2_000 / perSecond,
        perSecond,
        instances: weighing(weights),
        takes: (instance, cost, now) => (instance === 0 && now > 500 ? 1 : (cost * ms) / 20),
      });
      expect(shareOf(calls, 0)).toBeCloseTo(share, 0);
    },
  );

  it.each([[[1, 1]], [[1, 1, 1]], [[3, 2, 1]]])(
    'the first of %j is avoided if its streams begin late',
    async (weights) => {
      const calls = await play({
        seconds: 30,
        perSecond,
        instances: weighing(weights),
        takes: (instance) => (instance === 0 ? 1_500 : 20),
        streams: (_, random) => 2_000 + 20_000 * random(),
      });
      expect(shareOf(since(calls, 3_000), 0)).toBeLessThan(5);
    },
  );
});

it('an instance whose headers come at once is avoided if its bodies are slow', async () => {
  const calls = await play({
    seconds: 20,
    takes: () => 1,
    streams: (instance) => (instance === 0 ? 200 : 20),
  });
  expect(shareOf(calls, 0)).toBeLessThan(1);
});

it.each<[string, Partial<Scenario>]>([
  ['whole responses', { cost: () => 500, perSecond: 30 }],
  ['streams that begin soon', { cost: () => 100, perSecond: 150, streams: () => 1_000 }],
])('instances that send their headers early attract no calls, with %s', async (_, scenario) => {
  const calls = await play({
    seconds: 30,
    workers: () => 4,
    flushes: (one) => one < 2,
    ...scenario,
  });
  expect(shareOf(calls, 0) + shareOf(calls, 1)).toBeLessThan(42);
});

it('an instance that hangs is avoided although the timeout is shorter than a stream', async () => {
  const calls = await play({
    seconds: 60,
    perSecond: 10,
    instances: [{}, {}],
    takes: (instance, cost, now) => (instance === 0 && now > 20_000 ? 1e6 : cost),
    streams: () => 10_000,
    headersTimeoutMs: 2_000,
    isAborted: true,
  });
  expect(errorsOf(since(calls, 30_000))).toBeLessThan(10);
});

it.each<[string, Partial<Scenario>]>([
  ['it has the highest weight', { instances: weighing([3, 2, 1]) }],
  ['no stream has ended yet', { instances: [{}, {}, {}], streams: () => 1e6 }],
])('a quiet caller avoids a late instance although %s', async (_, scenario) => {
  const takes = (instance: number) => (instance === 0 ? 1_500 : 20);
  expect(shareOf(await play({ seconds: 60, perSecond: 5, takes, ...scenario }), 0)).toBeLessThan(
    10,
  );
});

it('hardly any call times out while busy, equal instances get slow routes for half a minute', async () => {
  const scenario: Scenario = {
    seconds: 40,
    perSecond: 20,
    workers: () => 8,
    timeoutMs: 5_000,
    cost: (random) => (random() < 0.8 ? 2_000 : 20) * (0.8 + 0.4 * random()),
    takes: (_, cost, now) => (now < 10_000 ? 20 : cost),
  };
  const calls: Call[] = [];
  for (let seed = 1; seed <= 20; seed += 1) calls.push(...(await play({ ...scenario, seed })));
  expect(errorsOf(calls)).toBeLessThan(0.25);
});

it('a fast instance takes the calls that the others cannot carry', async () => {
  const calls = await play({
    seconds: 60,
    perSecond: 50,
    instances: [{}, {}, {}],
    workers: () => 1,
    takes: (instance, cost) => (instance === 0 ? 1 : 4) * cost,
  });
  expect(latencyOf(calls, 99)).toBeLessThan(1_500);
});

describe.each<[string, ClientOptions, string]>([
  ['zone-first', { strategy: 'zone-first' }, ''],
  ['preferZone', { preferZone: 'a' }, 'a'],
  ['an order by distance', { strategy: 'zone-first', near: 'n0' }, ''],
])('with %s', (_, options, zone) => {
  const regions: Scenario = {
    seconds: 150,
    perSecond: 10,
    instances: [zone, zone, 'b', 'b', 'b'].map((name) => ({ zone: name })),
    takes: (instance, cost) => cost + (instance < 2 ? 0 : 80),
  };
  const farShare = (calls: readonly Call[]) => percent(calls, ({ instance }) => instance >= 2);
  const polls = (share: number): Partial<Scenario> => ({
    cost: (random) => (random() < share ? 5_000 : 20),
  });
  const errors = (share: number): Partial<Scenario> => ({
    refuses: (_instance, _now, random) => (random() < share ? 500 : undefined),
  });

  it.each([
    ['some are long polls', polls(0.3), 1],
    ['most are long polls', polls(0.6), 4],
    ['all fail everywhere', errors(1), 4],
  ])('calls stay near if %s', async (__, scenario, percentMax) => {
    expect(farShare(await play({ ...regions, ...scenario }, options))).toBeLessThan(percentMax);
  });

  it.each([
    // `preferZone` sends calls away as soon as one of the two near instances has a run of errors.
    { failing: 8, percentMax: options.preferZone === undefined ? 1 : 8 },
    { failing: 30, percentMax: 6 },
  ])(
    'most calls stay near if $failing per cent fail everywhere',
    async ({ failing, percentMax }) => {
      const scenario = { ...regions, ...errors(failing / 100) };
      const share = await medianOf(async (seed) =>
        farShare(await play({ ...scenario, seed }, options)),
      );
      expect(share).toBeLessThan(percentMax);
    },
  );

  it('calls leave a zone that hangs, although some are long polls', async () => {
    const takes: Scenario['takes'] = (instance, cost, now) =>
      instance < 2 && now > 60_000 ? 1e6 : cost;
    const calls = await play({ ...regions, ...polls(0.3), takes }, options);
    expect(farShare(since(calls, 65_000))).toBeGreaterThan(95);
  });

  it('calls leave a failing zone, although the others were last tried in an outage of all', async () => {
    const refuses: Scenario['refuses'] = (instance, now) =>
      (now > 2_000 && now < 70_000) || (instance < 2 && now > 90_000) ? 503 : undefined;
    expect(errorsOf(since(await play({ ...regions, refuses }, options), 100_000))).toBeLessThan(3);
  });

  it('calls leave a zone that fails half of them', async () => {
    const refuses: Scenario['refuses'] = (instance, now, random) =>
      instance < 2 && now > 20_000 && random() < 0.5 ? 500 : undefined;
    expect(errorsOf(since(await play({ ...regions, refuses }, options), 30_000))).toBeLessThan(3);
  });
});

describe('an instance', () => {
  const firstFails = (instance: number) => (instance === 0 ? 500 : undefined);

  it.each<[string, Partial<Scenario>]>([
    [
      'answer 503 now and then',
      { refuses: (instance, _, random) => (instance === 0 || random() < 0.01 ? 503 : undefined) },
    ],
    ['slow down from 1 to 60 ms', { takes: (_, __, now) => (now > 3_000 ? 60 : 1) }],
  ])('that fails is avoided although the idle others %s', async (_, given) => {
    const calls = await play({ seconds: 10, cost: () => 20, refuses: firstFails, ...given });
    expect(shareOf(calls, 0)).toBeLessThan(1);
  });

  it('that fails is avoided by a quiet caller of 200 instances', async () => {
    const calls = await play({
      seconds: 200,
      perSecond: 20,
      instances: Array.from({ length: 200 }, () => ({})),
      refuses: firstFails,
    });
    expect(shareOf(calls, 0)).toBeLessThan(0.25);
  });
});
