/** Which RPC connection is closed when the buffers of all connections together exceed their limit. */

import { describe, expect, it } from 'vitest';

import { BufferBudget } from '../../../../../src/ports/rpc/server/buffer-budget.ts';
import type { Holder } from '../../../../../src/ports/rpc/server/buffer-budget.ts';

class Hoarder implements Holder {
  bufferedBytes = 0;
  hasGivenWay = false;
  readonly #budget: BufferBudget;

  constructor(budget: BufferBudget) {
    this.#budget = budget;
  }

  hold(bytes: number): void {
    this.bufferedBytes += bytes;
    this.#budget.add(bytes);
  }

  giveWay(): void {
    this.hasGivenWay = true;
    this.#budget.add(-this.bufferedBytes);
    this.bufferedBytes = 0;
  }
}

describe('the bytes that all connections hold', () => {
  it('stay within their limit, because the connection that holds the most is closed', () => {
    const hoarders: Hoarder[] = [];
    const budget = new BufferBudget(100, hoarders);
    for (let count = 0; count < 3; count += 1) hoarders.push(new Hoarder(budget));
    const [small, large, late] = hoarders as [Hoarder, Hoarder, Hoarder];
    small.hold(20);
    large.hold(60);
    late.hold(20);
    expect(budget.bytes).toBe(100);
    late.hold(1);
    expect(hoarders.map(({ hasGivenWay }) => hasGivenWay)).toEqual([false, true, false]);
    expect(budget.bytes).toBe(41);
    late.hold(200);
    expect(late.hasGivenWay).toBe(true);
    expect(budget.bytes).toBe(20);
  });

  it('cause no endless loop if no connection can be closed', () => {
    const budget = new BufferBudget(10, []);
    budget.add(20);
    expect(budget.bytes).toBe(20);
  });
});
