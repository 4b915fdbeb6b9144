/** The filters of queries match the right nodes, also when their cache is full. */

import { describe, expect, it } from 'vitest';

import { encodeFilter, FilterMatcher } from '../../../src/wire/filters.ts';
import { limits } from '../../../src/wire/limits.ts';

const tagged = (expression: string): readonly Uint8Array[] => [
  encodeFilter({ kind: 'tag', tag: 'role', expression }),
];

describe('the filters of queries', () => {
  it('match correctly when there are more of them than the cache holds', () => {
    const matcher = new FilterMatcher();
    const subject = { name: 'a', tags: new Map([['role', 'web-7']]) };
    for (let round = 0; round < 2; round += 1) {
      for (let digit = 0; digit < 2 * limits.filterCacheMax; digit += 1) {
        expect(matcher.matches(tagged(`^web-${digit}$`), subject)).toBe(digit === 7);
      }
    }
    expect(matcher.size).toBe(limits.filterCacheMax);
  });
});
