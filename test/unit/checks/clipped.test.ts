import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { clipped, fromWholeCharacter } from '../../../src/checks/clipped.ts';
import { OutputTail } from '../../../src/system/processes/output-tail.ts';

const text = fc.string({ unit: 'grapheme', maxLength: 3000 });

describe('an output that is kept', () => {
  it('is the start of the text, at most 4,096 bytes, with whole characters', async () => {
    expect(clipped('short')).toBe('short');
    expect(clipped('x'.repeat(5000))).toBe('x'.repeat(4096));
    expect(clipped(`x${'€'.repeat(2000)}`)).toBe(`x${'€'.repeat(1365)}`);
    // Here the limit is within a character.
    expect(clipped('€'.repeat(2000))).toBe('€'.repeat(1365));
    expect(clipped(`xx${'€'.repeat(2000)}`)).toBe(`xx${'€'.repeat(1364)}`);
    await fc.assert(
      fc.property(text, (whole) => {
        const kept = clipped(whole);
        expect(whole.startsWith(kept)).toBe(true);
        const next = String.fromCodePoint(whole.codePointAt(kept.length) ?? 0);
        const bytes = Buffer.byteLength(kept);
        expect(bytes <= 4096).toBe(true);
        expect(kept === whole || bytes + Buffer.byteLength(next) > 4096).toBe(true);
      }),
    );
  });
});

describe('the tail of an output that arrives in chunks', () => {
  it('is its last 4,096 bytes, less a character that was cut', async () => {
    await fc.assert(
      fc.property(text, fc.array(fc.nat({ max: 5000 }), { maxLength: 10 }), (whole, cuts) => {
        const tail = new OutputTail(4096);
        const bytes = Buffer.from(whole);
        const edges = [...cuts.filter((cut) => cut < bytes.length), bytes.length];
        let from = 0;
        for (const edge of edges.sort((a, b) => a - b)) {
          tail.push(bytes.subarray(from, edge));
          from = edge;
        }
        const kept = fromWholeCharacter(tail.bytes);
        expect(whole.endsWith(kept)).toBe(true);
        const missing = bytes.length - Buffer.byteLength(kept);
        expect(missing === 0 || Buffer.byteLength(kept) > 4096 - 4).toBe(true);
        expect(Buffer.byteLength(kept)).toBeLessThanOrEqual(4096);
      }),
    );
  });

  it('is bounded however much comes', () => {
    const tail = new OutputTail(4096);
    for (let piece = 0; piece < 100; piece += 1) tail.push(Buffer.alloc(10_000, 'ab'));
    expect(fromWholeCharacter(tail.bytes)).toBe('ab'.repeat(2048));
  });
});
