/** A repeated log message is written once, with the number of its repeats. */

import { describe, expect, it } from 'vitest';

import { LogThrottle } from '../../../src/core/log-throttle.ts';

describe('a throttled log message', () => {
  it('is logged once a minute, with the number of suppressed repeats', () => {
    const seldom = new LogThrottle();
    const said = [0, 10, 59_999, 60_000, 60_001, 130_000].map((at) => seldom.suppressed('b', at));
    expect(said).toEqual([0, undefined, undefined, 2, undefined, 1]);
  });

  it('is throttled for each subject separately, for a limited number of subjects in a minute', () => {
    const seldom = new LogThrottle();
    for (let index = 0; index < 1024; index += 1)
      expect(seldom.suppressed(`${index}`, index)).toBe(0);
    expect(seldom.suppressed('one more', 59_999)).toBeUndefined();
    expect(seldom.suppressed('one more', 60_000)).toBe(0);
  });
});
