import { describe, expect, it } from 'vitest';

import { BoundedMap } from '../../../src/utils/bounded-map.ts';

const full = (): BoundedMap<string, number> =>
  new BoundedMap<string, number>(2).set('a', 1).set('b', 2);

describe('a full BoundedMap', () => {
  it('drops the entry that was set longest ago, even if it was read since', () => {
    const map = full();
    map.get('a');
    expect([...map.set('c', 3).keys()]).toEqual(['b', 'c']);
  });

  it('drops nothing when a key is set again, and moves that key to the end', () => {
    expect([...full().set('a', 3)]).toEqual([
      ['b', 2],
      ['a', 3],
    ]);
    expect([...full().set('b', 3).keys()]).toEqual(['a', 'b']);
  });
});
