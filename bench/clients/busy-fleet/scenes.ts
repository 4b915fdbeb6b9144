/** Fleets that are busy, unequal, or bad in less obvious ways. */

import type { Random } from '../../../src/utils/random.ts';

export interface Scene {
  readonly count: number;
  /** The requests on which one instance works at a time. Further ones wait, or get 503 beyond `queueMax`. */
  readonly workers: number;
  readonly queueMax: number;
  /** The requests per second of all clients together, with Poisson arrivals. */
  readonly rate: number;
  readonly seconds: number;
  readonly clients: number;
  readonly timeoutMs: number;
  /** How long a request occupies a worker. */
  readonly cost: (random: Random, now: number) => number;
  /** How long a long poll waits before its headers, and a stream runs after them. Neither needs a worker. */
  readonly poll?: (random: Random) => number;
  readonly body?: (random: Random) => number;
  readonly weights?: readonly number[];
  /** How many times as long as its cost a request takes. */
  readonly factor?: (instance: number, now: number) => number;
  /** Time that a response spends outside the queue. */
  readonly delay?: (instance: number, now: number) => number;
  /** The status of an answer that comes at once. `luck` is the request's own number from 0 to 1. */
  readonly refuses?: (instance: number, now: number, luck: number) => number | false;
  readonly hangs?: (instance: number, now: number) => boolean;
  /** Whether the headers come at once, and whether the body is cut. */
  readonly streams?: boolean;
  readonly breaks?: (instance: number) => boolean;
  /** The measurement begins at `from`. Only then do the first `late` instances join. */
  readonly from: number;
  readonly late: number;
  /** A client is replaced after this many requests. */
  readonly life: number;
}

export const even = (mean: number) => (random: Random) => mean * (0.5 + random());
const normal = (random: Random): number =>
  Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
export const logNormal = (mean: number, sigma: number) => (random: Random) =>
  mean * Math.exp(sigma * normal(random) - sigma ** 2 / 2);
const slower =
  (...factors: number[]) =>
  (instance: number) =>
    factors[instance] ?? 1;

export const defaults: Scene = {
  count: 5,
  workers: 12,
  queueMax: Infinity,
  rate: 200,
  seconds: 60,
  clients: 1,
  timeoutMs: 10_000,
  cost: even(20),
  from: 0,
  late: 0,
  life: Infinity,
};
const tail = { workers: 1, cost: logNormal(20, 1.2) };
const llm = {
  count: 4,
  workers: 4,
  rate: 1.6,
  seconds: 3_600,
  cost: logNormal(8_000, 1),
  timeoutMs: 300_000,
};
const generations = {
  count: 6,
  workers: 1,
  rate: 168,
  cost: logNormal(20, 0.5),
  factor: slower(2, 2, 1.5),
};

/** A number in a name is the utilisation in per cent, or after `by` the number of clients. */
const named: Readonly<Record<string, Partial<Scene>>> = {
  'tail-60': { ...tail, rate: 150 },
  'tail-75': { ...tail, rate: 188 },
  'tail-90': { ...tail, rate: 225 },
  'tail-75-by-4': { ...tail, rate: 188, clients: 4 },
  'tail-75-by-20': { ...tail, rate: 188, clients: 20 },
  two: { ...tail, count: 2, rate: 70, seconds: 120 },
  fifty: { ...tail, count: 50, rate: 1_875, seconds: 12, clients: 4 },
  generations: { ...generations },
  'generations-by-10': { ...generations, clients: 10 },
  'mostly-old': { ...generations, rate: 125, factor: slower(3, 3, 3, 3) },
  'two-unequal': { ...generations, count: 2, rate: 56, seconds: 120, factor: slower(2) },
  llm: { ...llm },
  'llm-streams': { ...llm, rate: 1.2, streams: true, factor: slower(2) },
  'cut-streams': { streams: true, breaks: (instance) => instance === 0 },
  flaky: { refuses: (instance, _now, luck) => instance === 0 && luck < 0.3 && 500 },
  'several-bad': {
    count: 10,
    factor: slower(10, 5),
    refuses: (instance) => (instance === 2 || instance === 3) && 500,
  },
  'most-slow': { factor: slower(10, 10, 10) },
  'most-old-calm': { workers: 1, rate: 70, seconds: 120, factor: slower(3, 3, 3) },
  'most-slow-down': {
    count: 10,
    workers: 1,
    rate: 117,
    seconds: 80,
    factor: (instance, now) => (instance < 6 && now > 3_000 * (instance + 1) ? 3 : 1),
  },
  'far-zone': { count: 6, delay: (instance) => (instance < 2 ? 40 : 0) },
  autoscale: { ...generations, factor: slower(), rate: 180, late: 3, from: 15_000, seconds: 30 },
  'short-lived': { life: 20, factor: slower(10), refuses: (instance) => instance === 1 && 503 },
  'poison-500': {
    ...tail,
    rate: 150,
    refuses: (_instance, now, luck) => now % 10_000 < 2_000 && luck < 0.5 && 500,
  },
  'poison-blocks': {
    workers: 1,
    rate: 100,
    seconds: 120,
    cost: (random) => (random() < 0.002 ? 3_000 : even(20)(random)),
  },
  'tenant-429': { factor: slower(10), refuses: (_instance, _now, luck) => luck < 0.001 && 429 },
  'tenant-429-busy': {
    workers: 1,
    rate: 100,
    factor: slower(4),
    refuses: (_instance, _now, luck) => luck < 0.001 && 429,
  },
  // What a choice by load must not make worse.
  equal: {},
  slow: { factor: slower(10) },
  failing: { refuses: (instance) => instance === 0 && 503 },
  'failing-long': {
    workers: Infinity,
    cost: even(1_000),
    refuses: (instance) => instance === 0 && 503,
  },
  'quick-404': { refuses: (instance) => instance === 0 && 404 },
  pausing: {
    delay: (instance, now) => (instance === 0 ? Math.max(0, 300 - ((now + 1_000) % 2_000)) : 0),
  },
  cold: {
    seconds: 12,
    late: 1,
    from: 2_000,
    factor: (instance, now) =>
      instance === 0 ? Math.max(1, 20 - (19 * (now - 2_000)) / 8_000) : 1,
  },
  quiet: { rate: 5, seconds: 300, factor: slower(10) },
  canary: { weights: [4, 19, 19, 19, 19], factor: slower(0.1) },
  'long-polls': { workers: Infinity, cost: (random) => (random() < 0.05 ? 8_000 * random() : 20) },
  recovered: {
    seconds: 30,
    from: 20_000,
    refuses: (instance, now) => instance === 0 && now < 10_000 && 503,
  },
  'dear-calls': {
    count: 4,
    workers: 8,
    rate: 16,
    seconds: 600,
    timeoutMs: 5_000,
    cost: (random) => even(random() < 0.8 ? 2_000 : 5)(random),
  },
  'queued-streams': {
    count: 6,
    workers: 4,
    rate: 41,
    seconds: 240,
    timeoutMs: 5_000,
    cost: (random) => 500 * (0.1 + 2.7 * random() ** 2),
    body: even(10_000),
  },
  'flaky-streams': {
    count: 8,
    workers: 4,
    rate: 100,
    seconds: 100,
    timeoutMs: 3_700,
    cost: logNormal(270, 0.5),
    body: even(4_000),
    refuses: (instance, now, luck) =>
      instance === 0 && now > 20_000 && now < 50_000 && luck < 0.3 && 500,
  },
  'full-shedding': { workers: 1, rate: 275, queueMax: 4, clients: 4 },
  'full-slow': { count: 3, workers: 1, rate: 110, clients: 4, timeoutMs: 1_000, factor: slower(3) },
  'full-failing': {
    count: 3,
    workers: 1,
    rate: 120,
    clients: 4,
    timeoutMs: 1_000,
    refuses: (instance) => instance === 0 && 500,
  },
};

export const scenes: ReadonlyMap<string, Scene> = new Map(
  Object.entries(named).map(([name, scene]) => [name, { ...defaults, ...scene }]),
);
