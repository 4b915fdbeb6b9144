/** Many registrations and deregistrations on real processes. */

import { expect } from 'vitest';

import { Resources } from '../../support/processes/resources.ts';
import { startRegistryCluster } from '../../support/nodes/service-host.ts';
import { waitFor } from '../../support/results/wait-for.ts';

const nodes = 5;

/** Makes the changes, and waits until all nodes know what each offers. Returns the changes per second. */
export async function churn(perSecond: number, churnMs: number): Promise<number> {
  await using resources = new Resources();
  const hosts = await startRegistryCluster(nodes);
  for (const host of hosts) resources.add(host);
  const results = await Promise.all(hosts.map((host) => host.churn(perSecond / nodes, churnMs)));
  await waitFor(
    async () => {
      const own = (await Promise.all(hosts.map((host) => host.own()))).flat().sort();
      for (const host of hosts) expect(await host.catalogue()).toEqual(own);
      return true;
    },
    { describe: 'all know what each offers', deadlineMs: 60_000, everyMs: 50 },
  );
  const done = results.reduce(
    (sum, { registered, deregistered }) => sum + registered + deregistered,
    0,
  );
  expect(results.flatMap(({ errors }) => errors)).toEqual([]);
  expect(done).toBe(perSecond * (churnMs / 1_000));
  return (1_000 * done) / Math.max(...results.map(({ ms }) => ms));
}
