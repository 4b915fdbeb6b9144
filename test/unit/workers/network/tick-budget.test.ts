import { setImmediate as tick } from 'node:timers/promises';

import { describe, expect, it } from 'vitest';
import {
  TickBudget,
  tickBudgetMs,
  workWaitingMax,
} from '../../../../src/workers/network/tick-budget.ts';

/** Work that takes a third of a tick's budget each, by a clock that only work moves. */
function thirds() {
  let now = 0;
  const budget = new TickBudget(() => now);
  const done: number[] = [];
  const add = (count: number): boolean =>
    budget.run(() => {
      now += tickBudgetMs / 3;
      done.push(count);
    });
  return { add, done };
}

describe('the budget of a tick', () => {
  it('runs jobs until the time is used up, and the rest in later ticks, in order', async () => {
    const { add, done } = thirds();
    for (let count = 1; count <= 8; count += 1) add(count);
    expect(done).toEqual([1, 2, 3]);
    await tick();
    expect(done).toEqual([1, 2, 3, 4, 5, 6]);
    await tick();
    expect(done).toEqual([1, 2, 3, 4, 5, 6, 7, 8]);
    await tick();
    add(9);
    expect(done.at(-1)).toBe(9);
  });

  it('lets no new job overtake a waiting one', async () => {
    const { add, done } = thirds();
    for (let count = 1; count <= 4; count += 1) add(count);
    await tick();
    add(5);
    expect(done).toEqual([1, 2, 3, 4, 5]);
  });

  it('refuses jobs when its queue is full', () => {
    const { add } = thirds();
    const taken = Array.from({ length: workWaitingMax + 10 }, (_, count) => add(count));
    expect(taken.filter(Boolean)).toHaveLength(workWaitingMax + 3);
  });
});
