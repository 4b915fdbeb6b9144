import { expect, it } from 'vitest';

import { RecentPairs } from '../../../../src/registry/history/recent-pairs.ts';

it('tells pairs apart whose strings would join to the same text', () => {
  const pairs = new RecentPairs<number>(10);
  pairs.set('ab', 'c', 1);
  pairs.set('a', 'bc', 2);
  expect([pairs.get('ab', 'c'), pairs.get('a', 'bc'), pairs.get('a', 'c')]).toEqual([
    1,
    2,
    undefined,
  ]);
});

it.each(['first', 'second'])('keeps the latest pairs when their %s strings differ', (varied) => {
  const pairs = new RecentPairs<number>(10);
  const keys = Array.from({ length: 100 }, (_, at): [string, string] =>
    varied === 'first' ? [`${at}`, 'a'] : ['a', `${at}`],
  );
  for (const [at, key] of keys.entries()) pairs.set(...key, at);
  const kept = keys.flatMap((key) => pairs.get(...key) ?? []);
  expect(kept).toEqual([90, 91, 92, 93, 94, 95, 96, 97, 98, 99]);
});

it('forgets nothing for a pair that is set again and again, and has its latest value', () => {
  const pairs = new RecentPairs<number>(4);
  pairs.set('a', 'still', 0);
  for (let at = 1; at <= 100; at += 1) pairs.set('a', 'busy', at);
  expect([pairs.get('a', 'still'), pairs.get('a', 'busy')]).toEqual([0, 100]);
});
