/**
 * After any faults, every live node knows exactly the services of all others. Until then, each replica equals a past
 * state of its owner, and never goes back.
 */
// @module-tag long

import * as fc from 'fast-check';
import { it } from 'vitest';
import type { SimulationOptions } from '../../../src/testing/index.ts';
import { cases } from '../../support/runner/cases.ts';
import { size } from '../../support/runner/night.ts';
import { anything, newCluster, openings, restarts, settle, playWithServices } from './scenarios.ts';

const replicates = (scenarios: typeof anything, options: SimulationOptions = {}) =>
  fc.property(scenarios, (scenario) => {
    const cluster = newCluster(scenario.seed, options);
    playWithServices(cluster, scenario);
    settle(cluster);
  });

it('after any faults, every node knows the services of all others, and none that nobody offered', async () => {
  await fc.assert(replicates(anything), { numRuns: cases(size({ ci: 40, night: 120 })) });
});

it('services replicate after any restart, with or without saved state, and with a clock that was set back', async () => {
  await fc.assert(replicates(restarts), { numRuns: cases(size({ ci: 40, night: 120 })) });
});

it('services replicate when members are reaped and come back', async () => {
  const limits = { reconnectTimeoutMs: 20_000, tombstoneTimeoutMs: 20_000, reapIntervalMs: 5_000 };
  await fc.assert(replicates(anything, { limits }), {
    numRuns: cases(size({ ci: 25, night: 80 })),
  });
});

it('services replicate even with a short tombstoneTimeoutMs and little bandwidth', async () => {
  const registry = {
    tombstonesMax: 1,
    tombstoneTimeoutMs: 2_000,
    bytesPerSecondMax: 64,
    burstBytesMax: 256,
    changeSetsPerSecondMax: 1,
    changeSetsBurstMax: 2,
  };
  await fc.assert(replicates(anything, { registry }), {
    numRuns: cases(size({ ci: 25, night: 80 })),
  });
});

it('services replicate when registries open one by one during faults', async () => {
  await fc.assert(replicates(openings, { registry: false }), {
    numRuns: cases(size({ ci: 25, night: 80 })),
  });
});

it('services replicate when nodes act on timeouts before they read their sockets', async () => {
  await fc.assert(replicates(anything, { driver: 'naive' }), { numRuns: cases(40) });
});
