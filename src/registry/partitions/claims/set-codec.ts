/** Encodes a set of partitions as a short text. */

export const digits = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';

/** Uses the shorter of two forms: `b` and a bitmap, or `g` and the gaps between the numbers. */
export function encodeSet(numbers: Iterable<number>): string {
  const sorted = [...numbers].sort((a, b) => a - b);
  let gaps = '';
  let next = 0;
  for (const number of sorted) {
    // Each digit has five bits of the gap, lowest first. The sixth bit says that another digit follows.
    let gap = number - next;
    for (; gap >= 32; gap >>= 5) gaps += digits.charAt(32 | (gap & 31));
    gaps += digits.charAt(gap);
    next = number + 1;
  }
  const bitmapLength = Math.ceil(next / 6);
  if (gaps.length <= bitmapLength) return `g${gaps}`;
  const bitmap = Array<number>(bitmapLength).fill(0);
  for (const number of sorted) (bitmap[Math.floor(number / 6)] as number) |= 1 << (number % 6);
  return `b${bitmap.map((bits) => digits.charAt(bits)).join('')}`;
}

/** Drops the numbers from `count` on. */
export function decodeSet(text: string, count: number): readonly number[] {
  const numbers: number[] = [];
  const isBitmap = text.startsWith('b');
  let [next, scale] = [0, 1];
  for (let at = 1; at < text.length; at += 1) {
    const value = digits.indexOf(text.charAt(at));
    if (isBitmap) {
      for (let bit = 1; bit < 64; bit *= 2, next += 1) if (value & bit) numbers.push(next);
    } else {
      next += (value & 31) * scale;
      scale = value < 32 ? 1 : scale * 32;
      if (value < 32) numbers.push(next++);
    }
  }
  return numbers.filter((one) => one < count);
}
