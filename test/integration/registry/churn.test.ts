/** Many registrations and deregistrations on real processes: in the end all know what each owner offers. */
// @module-tag long

import { describe, expect, it } from 'vitest';

import { Crew } from '../../support/crew.ts';
import { startRegistryCluster } from '../../support/service-host.ts';
import { waitFor } from '../../support/wait-for.ts';

const nodes = 5;
const perSecond = 300;
const churnMs = 30_000;

describe('a cluster of five processes', () => {
  it('converges after 300 registrations and deregistrations a second for 30 seconds', async () => {
    await using crew = new Crew();
    const hosts = await startRegistryCluster(nodes);
    for (const host of hosts) crew.add(host);
    const results = await Promise.all(hosts.map((host) => host.churn(perSecond / nodes, churnMs)));
    const endedAt = Date.now();
    await waitFor(
      async () => {
        const own = (await Promise.all(hosts.map((host) => host.own()))).flat().sort();
        for (const host of hosts) expect(await host.catalogue()).toEqual(own);
        return true;
      },
      { describe: 'all know what each offers', deadlineMs: 60_000, everyMs: 50 },
    );
    const took = Date.now() - endedAt;
    const done = results.reduce(
      (sum, { registered, deregistered }) => sum + registered + deregistered,
      0,
    );
    const stats = await Promise.all(hosts.map((host) => host.stats()));
    const bytes = stats.map(({ packetBytesSent }) =>
      Math.round(packetBytesSent / (churnMs / 1_000)),
    );
    const pulls = stats.map((each) => each.pulls);
    const ms = Math.max(...results.map((result) => result.ms));
    console.log(
      `churn: ${done} steps, ${Math.round((1_000 * done) / ms)} a second, ` +
        `all known ${took} ms after the last; ` +
        `sent by each ${bytes.join(', ')} B/s in packets, pulls ${pulls.join(', ')}`,
    );
    expect(results.flatMap(({ errors }) => errors)).toEqual([]);
    expect(done).toBe(perSecond * (churnMs / 1_000));
    expect((1_000 * done) / ms).toBeGreaterThan(0.95 * perSecond);
  });
});
