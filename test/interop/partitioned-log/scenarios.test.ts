/** examples/partitioned-log.mjs with real processes, networks and file systems. `FOLKMOOT_SEED` draws other scenarios. */
// @module-tag night
// @module-tag heavy

import { describe, expect, it } from 'vitest';

import { logStoriesWithEveryFault } from '../../support/example-logs/log-faults.ts';
import { draw } from '../../support/runner/draws.ts';
import type { LogScenario } from '../../support/example-logs/log-faults.ts';
import { etcdPeer } from '../../support/servers/etcd-server.ts';
import { hasNamespaces } from '../../support/machine/peers.ts';
import { seedOr } from '../../support/runner/seed.ts';
import { canMount } from './disk.ts';
import { playLogScenario } from './play.ts';

const seed = seedOr(10);

describe
  .runIf(hasNamespaces && canMount)
  .concurrent(
    `the partitioned log under joins, stops, crashes, cuts, bad disks and a restart of all servers (seed ${seed})`,
    () => {
      for (const [at, backend] of (['gossip', 'etcd'] as const).entries()) {
        it.skipIf(backend === 'etcd' && etcdPeer?.status !== 'ready')(
          `always has every confirmed record on a disk, and in the end on exactly three, on ${backend}`,
          async () => {
            const scenario = (await draw(logStoriesWithEveryFault(), { seed, numRuns: 2 }))[
              at
            ] as LogScenario;
            expect(await playLogScenario(scenario, backend)).toBeGreaterThan(50);
          },
          900_000,
        );
      }
    },
  );
