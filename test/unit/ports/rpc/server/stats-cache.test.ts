import { expect, it } from 'vitest';

import { StatsCache } from '../../../../../src/ports/rpc/server/stats-cache.ts';

it('stats are read again after 10 ms, a change of the members, or another command', async () => {
  let reads = 0;
  const backend = {
    revision: 1,
    stats: async () => new Map([['serf', new Map([['reads', `${++reads}`]])]]),
  };
  const cache = new StatsCache(backend);
  const readsAt = async (now: number) =>
    Buffer.from(await cache.body(now))
      .toString()
      .at(-1);
  expect(await Promise.all([0, 10, 11].map(readsAt))).toEqual(['1', '1', '2']);
  backend.revision += 1;
  expect(await readsAt(11)).toBe('3');
  cache.clear();
  expect(await readsAt(11)).toBe('4');
});
