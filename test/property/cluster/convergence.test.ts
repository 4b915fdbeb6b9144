/** After the last fault a cluster converges in bounded time: all live nodes see the same members. */

import fc from 'fast-check';
import { it } from 'vitest';
import { anything, conflicts, newCluster, settle, tell } from './stories.ts';
import type { SimulationOptions } from '../../../src/testing/index.ts';

const converges = (stories: typeof anything, options: SimulationOptions = {}) =>
  fc.property(stories, (story) => {
    const cluster = newCluster(story.seed, options);
    tell(cluster, story);
    settle(cluster);
  });

it('converges after any faults, with invariants checked after every step', () => {
  fc.assert(converges(anything), { numRuns: 60 });
});

it('converges after any faults with the local profile', () => {
  fc.assert(converges(anything, { profile: 'local' }), { numRuns: 30 });
});

it('converges after any faults when drivers act on timeouts before they read their sockets', () => {
  fc.assert(converges(anything, { driver: 'naive' }), { numRuns: 30 });
});

it('converges after any conflict of joins, leaves, forced leaves, restarts and tags', () => {
  fc.assert(converges(conflicts), { numRuns: 60 });
});

it('keeps every queue within its bound, and converges all the same', () => {
  const limits = { broadcastQueueMax: 4, eventSlots: 8, querySlots: 8 };
  fc.assert(converges(anything, { limits }), { numRuns: 30 });
});
