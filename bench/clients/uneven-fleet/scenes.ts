/** What the instances of an uneven fleet do. The first instance is the odd one. */

import type { Random } from '../../../src/utils/random.ts';

export interface Scene {
  readonly seconds: number;
  /** Default 200, with Poisson arrivals. */
  readonly perSecond?: number;
  readonly weights?: readonly number[];
  /** The number of separate clients that share the requests of each contender. Default 1. */
  readonly clients?: number;
  /** When the odd instance is registered, and when the measurement begins. Default 0. */
  readonly joinsAtMs?: number;
  readonly countsFromMs?: number;
  /** How long a request takes on a normal instance. Default: 10 to 30 ms. */
  readonly cost?: (random: Random) => number;
  readonly takes?: (isOdd: boolean, costMs: number, atMs: number) => number;
  /** The status of an answer that comes at once. */
  readonly refuses?: (isOdd: boolean, atMs: number) => number | undefined;
}

const oddTakes = (factor: number) => (isOdd: boolean, ms: number) => (isOdd ? factor * ms : ms);

export const badScenes: Readonly<Record<string, Scene>> = {
  slow: { seconds: 20, takes: oddTakes(10) },
  pausing: {
    seconds: 14,
    takes: (isOdd, ms, atMs) => ms + (isOdd ? Math.max(0, 300 - ((atMs + ms + 1_000) % 2_000)) : 0),
  },
  cold: {
    seconds: 12,
    joinsAtMs: 2_000,
    countsFromMs: 2_000,
    takes: (isOdd, ms, atMs) => ms * (isOdd ? Math.max(1, 20 - (19 * (atMs - 2_000)) / 8_000) : 1),
  },
  'slow, 5/s': { seconds: 60, perSecond: 5, takes: oddTakes(10) },
  '503': { seconds: 8, refuses: (isOdd) => (isOdd ? 503 : undefined) },
  '429': { seconds: 8, refuses: (isOdd) => (isOdd ? 429 : undefined) },
};

export const fairScenes: Readonly<Record<string, Scene>> = {
  equal: { seconds: 8 },
  canary: { seconds: 8, weights: [4, 19, 19, 19, 19], takes: oddTakes(0.1) },
  'all fail': { seconds: 5, refuses: () => 503 },
  'all slow': { seconds: 8, takes: (_, ms, atMs) => (atMs > 2_000 ? 5 * ms : ms) },
  mixed: { seconds: 10, cost: (random) => (random() < 0.1 ? 100 + 1_400 * random() : 20) },
  '50 clients': { seconds: 10, clients: 50 },
  recovered: {
    seconds: 19,
    countsFromMs: 14_000,
    refuses: (isOdd, atMs) => (isOdd && atMs < 4_000 ? 503 : undefined),
  },
};
