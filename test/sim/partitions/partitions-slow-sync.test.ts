/** A move keeps its quorums although the syncs are slow, and wait for each other. */

import { setTimeout as pause } from 'node:timers/promises';
import { expect, it } from 'vitest';

import { diskCluster } from '../../support/partitions/disk-cluster.ts';
import type { DiskSetting } from '../../support/partitions/disk-cluster.ts';

const syncMs = 2_000;
const stepMs = 200;

it.for([
  { copies: 3, joining: 'd', crashing: '', outageMsMax: 0 },
  { copies: 3, joining: 'def', crashing: '', outageMsMax: 0 },
  { copies: 3, joining: 'd', crashing: 'c', outageMsMax: 0 },
  // Both old holders refuse writes during their final sync.
  { copies: 2, joining: 'def', crashing: '', outageMsMax: syncMs },
])(
  'no partition lacks a quorum for longer than it must: %j',
  async ({ copies, joining, crashing, outageMsMax }) => {
    let isSlow = false;
    const own = () => ({ sync: () => isSlow && pause(syncMs) });
    const setting: DiskSetting = { nodes: ['a', 'b', 'c'], copies, count: 24, own };
    const { cluster, all, holdersOf } = await diskCluster(setting);
    const hasQuorum = (partition: number): boolean => {
      const asked = holdersOf(partition);
      const quorums = asked
        .flatMap((name) => cluster.apps.get(name)?.partitions ?? [])
        .filter((partitions) => partitions.holds(partition))
        .map((partitions) => partitions.quorumOf(partition, asked));
      return quorums.length >= Math.max(2, ...quorums);
    };
    isSlow = true;
    setting.open = () => pause(500);
    for (const name of joining) cluster.add(name);
    const outagesMs = all.map(() => 0);
    for (let ms = 0; ms < 60_000; ms += stepMs) {
      if (ms === 8_000 && crashing !== '') cluster.crash(crashing);
      await cluster.run(stepMs);
      for (const partition of all) if (!hasQuorum(partition)) outagesMs[partition]! += stepMs;
    }
    expect(Math.max(...outagesMs)).toBeLessThanOrEqual(outageMsMax);
  },
);
