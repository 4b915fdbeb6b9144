/** All join one seed at once: when each of them has seen each. */

import { withCluster } from '../cluster.ts';
import type { Cluster } from '../cluster.ts';
import { until } from '../pause.ts';
import { sized } from '../scenario.ts';
import type { Samples, Scenario } from '../scenario.ts';
import { median, percentile } from '../statistics.ts';

const deadlineMs = 120_000;
const time = { unit: 'ms', better: 'lower', ceiling: deadlineMs } as const;

export const join: Scenario = {
  name: 'join',
  title: 'Many join one seed at once',
  about:
    'One agent is the seed. The benchmark tells all other agents at the same moment to join the seed. "Answered" is the median time until an agent answers this `join` command. "Half see all" is the time until half of the agents know every member. "All see all" is the time until every agent knows every member.',
  kinds: ['go', 'ours', 'mixed'],
  figures: { answered: time, 'half see all': time, 'all see all': time },
  cases: [sized(10, 'lan'), sized(30, 'lan'), sized(60, 'lan'), sized(30, 'local')],
  quickCases: [sized(3, 'local')],
  run: (context) =>
    withCluster({ ...context, ...context.case }, async (cluster) => {
      for (const watcher of cluster.watchers) watcher.watch();
      // An agent takes requests in order, so its monitor runs once this one is answered.
      await cluster.allList(1);
      return joinAtOnce(cluster);
    }),
};

async function joinAtOnce(cluster: Cluster): Promise<Samples> {
  const { watchers, first } = cluster;
  const seeds = [first.agent.address];
  const startedAtMs = performance.now();
  const joins = watchers.slice(1).map(async ({ client }) => {
    // A join that did not come through is answered too; who is missing then shows in the other figures.
    await client.join(seeds).catch(() => undefined);
    return performance.now() - startedAtMs;
  });
  const names = cluster.agents.map(({ name }) => name);
  const completeAtMs = (): (number | undefined)[] =>
    watchers.map((watcher) => {
      const seen = names.map((name) => watcher.seenAtMs('Join', name));
      return seen.some((at) => at === undefined) ? undefined : Math.max(...seen.map(Number));
    });
  await until(() => completeAtMs().every((at) => at !== undefined), deadlineMs, 20);
  const delaysMs = completeAtMs().map((at) => (at ?? startedAtMs + deadlineMs) - startedAtMs);
  return {
    answered: median(await Promise.all(joins)),
    'half see all': percentile(delaysMs, 0.5),
    'all see all': Math.max(...delaysMs),
  };
}
