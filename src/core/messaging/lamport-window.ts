/** Remembers recent items by Lamport time, to detect duplicates. */

import type { LamportTime } from '../../model/members/lamport.ts';

interface Slot<T> {
  readonly time: LamportTime;
  readonly items: readonly T[];
  readonly bytes: number;
}

export interface LamportWindowOptions<T> {
  /** Number of recent Lamport times whose items are remembered. */
  readonly size: number;
  readonly isSame: (a: T, b: T) => boolean;
  /** Returns the size of an item in bytes. */
  readonly bytesOf: (item: T) => number;
}

/** Maximum number of items that share one Lamport time. Only an attack reaches this limit. */
const itemsMax = 1024;

/**
 * Maximum total size of the items that share one Lamport time. The limit also bounds the CPU time of the search for
 * duplicates.
 */
const slotBytesMax = 1024 * 1024;

/**
 * Maximum total size of the stored items. The limit keeps push/pulls small, because a push/pull carries all stored
 * events. The limit is enough for 512 events of Serf's maximum size: one for each Lamport time in the default window.
 */
export const windowBytesMax = 8 * 1024 * 1024;

/**
 * Remembers the items of the last `size` Lamport times. If the items exceed `windowBytesMax`, the oldest items are
 * dropped early. A received item that is older than the window is treated as a duplicate.
 */
export class LamportWindow<T> {
  readonly #slots: (Slot<T> | null)[];
  readonly #options: LamportWindowOptions<T>;
  #timeMin: LamportTime = 0;
  #bytes = 0;

  constructor(options: LamportWindowOptions<T>) {
    this.#slots = Array<null>(options.size).fill(null);
    this.#options = options;
  }

  get slots(): readonly (Slot<T> | null)[] {
    return this.#slots;
  }

  /** Treats all items with a Lamport time below `time` as duplicates. */
  ignoreBefore(time: LamportTime): void {
    this.#timeMin = Math.max(this.#timeMin, time);
  }

  /** The lowest Lamport time whose items are not too old. */
  oldestAccepted(clock: LamportTime): LamportTime {
    return Math.max(this.#timeMin, clock - this.#slots.length);
  }

  has(time: LamportTime): boolean {
    return this.#slots[time % this.#slots.length]?.time === time;
  }

  /**
   * Adds an item.
   * @param clock the value of the Lamport clock after it was updated with `time`
   * @returns whether the item is new
   */
  add(time: LamportTime, item: T, clock: LamportTime): boolean {
    const { bytesOf } = this.#options;
    const size = this.#slots.length;
    if (time < this.oldestAccepted(clock)) return false;
    const index = time % size;
    const slot = this.#slots[index];
    const known = slot?.time === time ? slot : undefined;
    const bytes = (known?.bytes ?? 0) + bytesOf(item);
    if (bytes > slotBytesMax || (known !== undefined && !this.#fits(known, item))) return false;
    this.#put(index, { time, items: known === undefined ? [item] : [...known.items, item], bytes });
    while (this.#bytes > windowBytesMax) this.#forgetOldest();
    return true;
  }

  #fits({ items }: Slot<T>, item: T): boolean {
    return items.length < itemsMax && !items.some((other) => this.#options.isSame(other, item));
  }

  #put(index: number, slot: Slot<T> | null): void {
    this.#bytes += (slot?.bytes ?? 0) - (this.#slots[index]?.bytes ?? 0);
    this.#slots[index] = slot;
  }

  #forgetOldest(): void {
    const times = this.#slots.flatMap((slot) => (slot === null ? [] : [slot.time]));
    const oldest = Math.min(...times);
    this.#put(oldest % this.#slots.length, null);
    this.ignoreBefore(oldest + 1);
  }
}
