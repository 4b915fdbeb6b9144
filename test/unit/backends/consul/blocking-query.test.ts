/** Blocking queries keep the rules of Consul's documentation. */

import { describe, expect, it } from 'vitest';

import {
  answersAtOnceMax,
  followQuery,
  pacedMs,
} from '../../../../src/backends/consul/blocking-query.ts';

/** Follows answers with these indexes until there are no more. */
async function follow(indexes: readonly number[]) {
  const asked: number[] = [];
  const taken: string[] = [];
  const pauses: number[] = [];
  let now = 0;
  const query = {
    ask: async (index: number) => {
      asked.push(index);
      const next = indexes[asked.length - 1];
      if (next === undefined) throw new Error('no more');
      return { status: 200, index: next, text: '' };
    },
    take: ({ index }: { index: number }, isBack: boolean) => {
      taken.push(`${index}${isBack ? ' back' : ''}`);
    },
    now: () => now,
    pause: async (ms: number) => {
      pauses.push(ms);
      now += ms;
    },
  };
  await expect(followQuery(query)).rejects.toThrow('no more');
  return { asked, taken, pauses };
}

describe('a blocking query', () => {
  it('waits for a newer index than the last answer, and delivers nothing twice', async () => {
    const { asked, taken } = await follow([5, 7, 7, 8]);
    expect(asked).toEqual([0, 5, 7, 7, 8]);
    expect(taken).toEqual(['5', '7', '8']);
  });

  it('begins anew when the index goes back', async () => {
    const { asked, taken } = await follow([50, 3, 3, 4]);
    expect(asked).toEqual([0, 50, 0, 3, 4]);
    expect(taken).toEqual(['50', '3 back', '3', '4']);
  });

  it('never waits for index 0, which would not wait', async () => {
    expect((await follow([0, 0, 2])).asked).toEqual([0, 1, 1, 2]);
  });

  it('repeats at most once a second if the data changes all the time', async () => {
    const { pauses } = await follow(Array.from({ length: 30 }, (_, index) => index + 1));
    expect(pauses).toHaveLength(30 - answersAtOnceMax);
    expect(new Set(pauses)).toEqual(new Set([pacedMs]));
  });
});
