/**
 * Whatever happens to a cluster, once it is over every live node knows exactly what every other offers;
 * and at each step before, what it knows of a node is what that node once offered, and never older than
 * what it knew already.
 */
// @module-tag long

import fc from 'fast-check';
import { it } from 'vitest';
import type { SimulationOptions } from '../../../src/testing/index.ts';
import { anything, newCluster, openings, restarts, settle, tellWithServices } from './stories.ts';

const replicates = (stories: typeof anything, options: SimulationOptions = {}) =>
  fc.property(stories, (story) => {
    const cluster = newCluster(story.seed, options);
    tellWithServices(cluster, story);
    settle(cluster);
  });

it('knows what everybody offers after any faults, and never what nobody offered', () => {
  fc.assert(replicates(anything), { numRuns: 120 });
});

it('tolerates any restart, with or without saved state, and with a clock that was set back', () => {
  fc.assert(replicates(restarts), { numRuns: 120 });
});

it('tolerates members that are reaped and come back', () => {
  const limits = { reconnectTimeoutMs: 20_000, tombstoneTimeoutMs: 20_000, reapIntervalMs: 5_000 };
  fc.assert(replicates(anything, { limits }), { numRuns: 80 });
});

it('tolerates tombstones that expire at once, and tiny budgets', () => {
  const registry = {
    tombstonesMax: 1,
    tombstoneTimeoutMs: 2_000,
    bytesPerSecondMax: 64,
    burstBytesMax: 256,
    changeSetsPerSecondMax: 1,
    changeSetsBurstMax: 2,
  };
  fc.assert(replicates(anything, { registry }), { numRuns: 80 });
});

it('tolerates registries that are opened one by one during all these faults', () => {
  fc.assert(replicates(openings, { registry: false }), { numRuns: 80 });
});

it('tolerates drivers that act on timeouts before they read their sockets', () => {
  fc.assert(replicates(anything, { driver: 'naive' }), { numRuns: 40 });
});
