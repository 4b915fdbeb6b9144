/** Who gives way when all connections together hold too much. */

import { describe, expect, it } from 'vitest';

import { HeldBytes } from '../../../src/ports/rpc/server/held-bytes.ts';
import type { Holder } from '../../../src/ports/rpc/server/held-bytes.ts';

class Hoarder implements Holder {
  heldBytes = 0;
  hasGivenWay = false;
  readonly #held: HeldBytes;

  constructor(held: HeldBytes) {
    this.#held = held;
  }

  hold(bytes: number): void {
    this.heldBytes += bytes;
    this.#held.add(bytes);
  }

  giveWay(): void {
    this.hasGivenWay = true;
    this.#held.add(-this.heldBytes);
    this.heldBytes = 0;
  }
}

describe('the bytes that all connections hold', () => {
  it('stay within their limit, because the connection that holds the most is closed', () => {
    const hoarders: Hoarder[] = [];
    const held = new HeldBytes(100, hoarders);
    for (let count = 0; count < 3; count += 1) hoarders.push(new Hoarder(held));
    const [small, large, late] = hoarders as [Hoarder, Hoarder, Hoarder];
    small.hold(20);
    large.hold(60);
    late.hold(20);
    expect(held.bytes).toBe(100);
    late.hold(1);
    expect(hoarders.map(({ hasGivenWay }) => hasGivenWay)).toEqual([false, true, false]);
    expect(held.bytes).toBe(41);
    late.hold(200);
    expect(late.hasGivenWay).toBe(true);
    expect(held.bytes).toBe(20);
  });

  it('cause no endless loop if no connection can be closed', () => {
    const held = new HeldBytes(10, []);
    held.add(20);
    expect(held.bytes).toBe(20);
  });
});
