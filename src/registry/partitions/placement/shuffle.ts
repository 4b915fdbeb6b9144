/**
 * A lazy Fisher–Yates shuffle of the partitions. Among thousands of instances, each draws only a few. So a small hash
 * table stores the partitions that have moved, where a whole array for each instance would add up to many megabytes.
 */

/** An entry holds a position plus 1 in its high half, and the partition that has moved there in its low half. */
const half = 16;
const lowHalf = 0xffff;

export class Shuffle {
  readonly count: number;
  /** The number of partitions drawn so far. */
  drawn = 0;
  /** The length is a power of 2, and 0 marks a free slot. */
  #slots: Int32Array;

  constructor(count: number, expectedDraws: number) {
    this.count = count;
    this.#slots = freeSlots(2 ** (32 - Math.clz32(Math.min(count - 1, expectedDraws))));
  }

  /** Draws the next partition. `random` is from 0 up to, but not including, 1. */
  draw(random: number): number {
    const { drawn, count } = this;
    // A table with a slot for each position has no collisions, so it may fill up.
    if (this.#slots.length < count && 4 * drawn >= 3 * this.#slots.length - 3) this.#grow();
    const slots = this.#slots;
    const position = drawn + Math.floor(random * (count - drawn));
    const slot = slotOf(slots, position);
    const taken = slots[slot] as number;
    const first = slots[slotOf(slots, drawn)] as number;
    slots[slot] = ((position + 1) << half) | (first === 0 ? drawn : first & lowHalf);
    this.drawn += 1;
    return taken === 0 ? position : taken & lowHalf;
  }

  #grow(): void {
    const slots = freeSlots(2 * this.#slots.length);
    for (const entry of this.#slots) {
      if (entry !== 0) slots[slotOf(slots, (entry >> half) - 1)] = entry;
    }
    this.#slots = slots;
  }
}

/** The tables share buffers, because allocating one takes longer than all draws from a small table. */
const slotsPerBuffer = 16_384;
let unused = new Int32Array(0);
let unusedAt = 0;

function freeSlots(length: number): Int32Array {
  if (unusedAt + length > unused.length) {
    unused = new Int32Array(Math.max(length, slotsPerBuffer));
    unusedAt = 0;
  }
  return unused.subarray(unusedAt, (unusedAt += length));
}

/** Finds a position's slot by linear probing. */
function slotOf(slots: Int32Array, position: number): number {
  const mask = slots.length - 1;
  for (let slot = position & mask; ; slot = (slot + 1) & mask) {
    const entry = slots[slot] as number;
    if (entry === 0 || entry >> half === position + 1) return slot;
  }
}
