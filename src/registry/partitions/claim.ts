/**
 * Encodes which partitions an instance holds as one value of its metadata, so that every backend and every release of
 * Folkmoot carries it. The value is `count.copies.held.surplus`. A reader ignores further fields.
 */

import type { Layout } from './placement.ts';

/** Maximum number of partitions. With this many, a claim takes at most 1,400 bytes of a service's record. */
export const countMax = 4_096;

/** What an instance publishes. Both lists are sorted, and no partition is in both. */
export interface Claim extends Layout {
  /** The partitions that the instance holds and owns. */
  readonly held: readonly number[];
  /** The partitions that the instance holds, but will give up. */
  readonly surplus: readonly number[];
}

const digits = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';
const claimPattern = /^([1-9]\d{0,8})\.([1-9]\d{0,8})\.([bg][\w-]*)\.([bg][\w-]*)(?:\.|$)/;

export function encodeClaim({ count, copies, held, surplus }: Claim): string {
  return [count, copies, encodeSet(held), encodeSet(surplus)].join('.');
}

/** Returns `undefined` if the text is not a claim. Numbers that are not partitions are dropped. */
export function decodeClaim(text: string): Claim | undefined {
  const match = claimPattern.exec(text);
  if (match === null) return undefined;
  const [, countText = '', copies = '', heldText = '', surplusText = ''] = match;
  const count = Number(countText);
  const held = new Set(decodeSet(heldText).filter((partition) => partition < count));
  const surplus = decodeSet(surplusText).filter((one) => one < count && !held.has(one));
  return { count, copies: Number(copies), held: [...held], surplus };
}

/** Uses the shorter of two forms: `b` and a bitmap, or `g` and the gaps between the numbers. */
function encodeSet(sorted: readonly number[]): string {
  const bitmap = new Uint8Array(Math.ceil(((sorted.at(-1) ?? -1) + 1) / 6));
  let gaps = '';
  let next = 0;
  for (const number of sorted) {
    (bitmap[Math.floor(number / 6)] as number) |= 1 << (number % 6);
    // Each digit has five bits of the gap, lowest first. The sixth bit says that another digit follows.
    let gap = number - next;
    for (; gap >= 32; gap >>= 5) gaps += digits.charAt(32 | (gap & 31));
    gaps += digits.charAt(gap);
    next = number + 1;
  }
  if (gaps.length <= bitmap.length) return `g${gaps}`;
  return `b${Array.from(bitmap, (bits) => digits.charAt(bits)).join('')}`;
}

function decodeSet(text: string): readonly number[] {
  const values = Array.from(text.slice(1), (digit) => digits.indexOf(digit));
  const numbers: number[] = [];
  if (text.startsWith('b')) {
    for (const [index, bits] of values.entries()) {
      for (let bit = 0; bit < 6; bit += 1) if (bits & (1 << bit)) numbers.push(index * 6 + bit);
    }
    return numbers;
  }
  let [next, scale] = [0, 1];
  for (const value of values) {
    next += (value & 31) * scale;
    scale = value < 32 ? 1 : scale * 32;
    if (value < 32) numbers.push(next++);
  }
  return numbers;
}
