/** A rolling deploy that waits for readiness fails no read of partitions on disks, and raises no alarm. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { stopOnSignals } from '../../../src/index.ts';
import { createRegistry, readinessOf } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';
import { deploysBy, methods } from '../../support/partitions/deploys.ts';
import { playDeploy } from '../../support/partitions/rolling-deploy.ts';
import { cases } from '../../support/runner/cases.ts';
import { size } from '../../support/runner/night.ts';

const library = { startCluster, createRegistry, readinessOf, stopOnSignals };

it.each(methods)(
  'a deploy that waits for readiness fails no read, and raises no alarm (%s)',
  async (method) => {
    const seeds = fc.noShrink(fc.nat(1_000_000));
    const property = fc.property(deploysBy(method), seeds, async (deploy, seed) => {
      const outcome = await playDeploy(library, deploy, seed);
      // One of two copies is no quorum, so a planned restart then hands over, and says so.
      const isPlanned = method === 'planRestart';
      const mustHandOver = isPlanned && deploy.copies === 2;
      // Any other warning fails, such as that of a stop that runs out of time, or of partitions that wait for their data.
      const warnings = outcome.warnings.filter(
        (text) => !(mustHandOver && text.startsWith('handing over in spite of')),
      );
      expect({ ...outcome, warnings }).toMatchObject({
        failedReads: 0,
        lackingWhenReady: 0,
        outagesReported: 0,
        hangs: false,
        warnings: [],
        ...(isPlanned && !mustHandOver && { copiesMoved: 0 }),
      });
    });
    // A deploy takes seconds, so shrinking would take minutes.
    await fc.assert(property, {
      numRuns: cases(size({ ci: 1, night: 2 })),
      plugins: [fc.unbiased()],
      endOnFailure: true,
    });
  },
);
