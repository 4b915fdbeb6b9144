/** The default strategy in virtual time, where requests wait in queues. */

import { describe, expect, it } from 'vitest';

import { firstTakes, latencyOf, play, shareOf, since } from '../fleet.ts';
import type { Scene } from '../fleet.ts';

describe('a busy fleet', () => {
  const busy = { seconds: 30, workers: () => 1 };

  it.each<[string, Partial<Scene>, number]>([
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
  ])('has shorter queues than in turns if %s', async (_, given, ratio) => {
    const scene = { ...busy, ...given };
    const strict = await play(scene, { strategy: 'round-robin' });
    expect(latencyOf(await play(scene), 90)).toBeLessThan(ratio * latencyOf(strict, 90));
  });

  it('avoids a slow instance although a tenant is over its quota', async () => {
    const refuses: Scene['refuses'] = (_, __, random) => (random() < 0.005 ? 429 : undefined);
    const calls = await play({ ...busy, perSecond: 100, takes: firstTakes(10), refuses });
    expect(shareOf(calls, 0)).toBeLessThan(1);
  });

  it('avoids a slow instance that has the highest weight', async () => {
    const instances = [{ weight: 3 }, { weight: 2 }, { weight: 1 }];
    const calls = await play({ seconds: 20, instances, takes: firstTakes(10) });
    expect(shareOf(since(calls, 1_000), 0)).toBeLessThan(1);
  });
});
