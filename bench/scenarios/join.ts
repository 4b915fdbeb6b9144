/** All join one seed at once: when each of them has seen each. */

import { withCluster } from '../agents/cluster.ts';
import type { Cluster } from '../agents/cluster.ts';
import { withInstantSeed } from '../agents/instant-seed.ts';
import { until } from '../harness/pause.ts';
import { sized } from '../harness/scenario.ts';
import type { Samples, Scenario } from '../harness/scenario.ts';
import { median, percentile, sum } from '../harness/statistics.ts';
import { cpuMs } from '../harness/usage.ts';
import type { Watcher } from '../agents/watcher.ts';

const deadlineMs = 120_000;
const time = { unit: 'ms', better: 'lower', ceiling: deadlineMs } as const;

export const join: Scenario = {
  name: 'join',
  title: 'Many join one seed at once',
  about:
    'All agents are told at the same moment to join one seed. "Answered" is the median time of the `join` command. The "floor" is Folkmoot agents that only make one push/pull with a seed that answers at once, without gossip or tethers. In some runs, a Go agent misses a join until a later push/pull. The wait then counts in "all see all" and in the CPU time, so compare the lowest figures of these rows.',
  published: {
    cases: /N = 30, lan/,
    kinds: ['go', 'folkmoot', 'floor'],
    figures: /answered|see all|CPU/,
    repeats: 5,
  },
  kinds: ['go', 'folkmoot', 'mixed', 'floor'],
  figures: {
    answered: time,
    'half see all': time,
    'all see all': time,
    'CPU per agent': { unit: 'ms', better: 'lower' },
  },
  cases: [sized(10, 'lan'), sized(30, 'lan'), sized(60, 'lan'), sized(30, 'local')],
  quickCases: [sized(3, 'local')],
  run: (context) => {
    const isFloor = context.kind === 'floor';
    const config = { disable_tethers: isFloor };
    return withCluster({ ...context, ...context.case, config }, async (cluster) => {
      for (const watcher of cluster.watchers) watcher.watch();
      // An agent takes requests in order, so its monitor runs once this one is answered.
      await cluster.allList(1);
      const { watchers, agents, first } = cluster;
      if (!isFloor) return joinAtOnce(cluster, first.agent.address, watchers);
      const names = agents.map(({ name }) => name);
      return withInstantSeed(names, (seed) => joinAtOnce(cluster, seed, watchers.slice(1)));
    });
  },
};

/** Makes all agents but the first join `seed`, and waits until each of `watchers` knows them all. */
async function joinAtOnce(
  cluster: Cluster,
  seed: string,
  watchers: readonly Watcher[],
): Promise<Samples> {
  const usedMs = (): number =>
    sum(watchers.map(({ agent }) => cpuMs(agent.child.process.pid ?? 0)));
  const usedBeforeMs = usedMs();
  const startedAtMs = performance.now();
  const joins = cluster.watchers.slice(1).map(async ({ client }) => {
    // A join that did not come through is answered too; who is missing then shows in the other figures.
    await client.join([seed]).catch(() => undefined);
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
    'CPU per agent': (usedMs() - usedBeforeMs) / watchers.length,
    answered: median(await Promise.all(joins)),
    'half see all': percentile(delaysMs, 0.5),
    'all see all': Math.max(...delaysMs),
  };
}
