/** A member is killed with SIGKILL: when the others say that it has failed. */

import { withCluster } from '../agents/cluster.ts';
import type { Cluster } from '../agents/cluster.ts';
import { gathered } from '../harness/samples.ts';
import { sized } from '../harness/scenario.ts';
import type { Scenario } from '../harness/scenario.ts';
import { spread } from '../agents/spread.ts';

const deadlineMs = 60_000;
/** The last gossip about joins is over by then. */
const settleMs = 5_000;

const seconds = { unit: 'ms', better: 'lower', ceiling: deadlineMs } as const;

export const detection: Scenario = {
  name: 'detection',
  title: 'Process death: `kill -9` until it is known',
  about:
    'Each run kills three members, one at a time. The rows give the time until the first, half and all of the survivors have reported the failure.',
  published: { cases: /N = 30, lan/, kinds: ['go', 'folkmoot'], repeats: 3 },
  kinds: ['go', 'folkmoot', 'mixed'],
  figures: { first: seconds, half: seconds, all: seconds },
  cases: [sized(10, 'lan'), sized(30, 'lan'), sized(10, 'local'), sized(30, 'local')],
  quickCases: [sized(3, 'local')],
  run: (context) =>
    withCluster({ ...context, ...context.case }, async (cluster) => {
      await cluster.knit();
      await cluster.watch(context.isQuick ? 500 : settleMs);
      const kills = context.isQuick ? 1 : 3;
      const runs: Record<string, number>[] = [];
      for (let kill = 1; kill <= kills; kill++) {
        runs.push(await killed(cluster, cluster.watchers.length - kill));
      }
      return gathered(runs);
    }),
};

/** Kills the one at this place; all behind it are killed already. */
async function killed(cluster: Cluster, place: number): Promise<Record<string, number>> {
  const survivors = cluster.watchers.slice(0, place);
  const victim = cluster.watchers[place];
  if (victim === undefined) throw new Error(`there is no member ${place}`);
  const killedAtMs = performance.now();
  await victim.agent.kill();
  const { name } = victim.agent;
  return spread({ hearers: survivors, word: 'Failed', name, startedAtMs: killedAtMs, deadlineMs });
}
