/** A sidecar restarts before the regular probes have measured how far away the members are. */

import { expect, it } from 'vitest';

import { startCluster } from '../../../src/testing/index.ts';

const distant = { delay: { kind: 'uniform', minMs: 140, maxMs: 160 } } as const;

it('a restart of sidecar proxies gets nobody accused, because the tethers have measured the round trips', async () => {
  const statuses = new Set<string>();
  const node = { profile: { probeIntervalMs: 3_600_000 } };
  const cluster = await startCluster({ nodes: 5, node, network: distant }, ({ members$ }) => {
    members$.subscribe((members) => {
      for (const { status } of members) statuses.add(status);
    });
  });
  await cluster.run(5_000);
  cluster.faults.reject(cluster.names, 2_000);
  await cluster.run(5_000);
  expect([...statuses]).toEqual(['alive']);
});
