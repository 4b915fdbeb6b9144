/** What a member tells of itself: new tags, and that it leaves. */

import { withCluster } from '../cluster.ts';
import type { Cluster } from '../cluster.ts';
import { gathered } from '../samples.ts';
import { sized } from '../scenario.ts';
import type { Scenario } from '../scenario.ts';
import { spread } from '../spread.ts';
import type { SpreadFigure } from '../spread.ts';

const deadlineMs = 30_000;
/** The last gossip about joins is over by then. */
const settleMs = 5_000;
const delay = { unit: 'ms', better: 'lower', ceiling: deadlineMs } as const;

export const changes: Scenario = {
  name: 'changes',
  title: 'Graceful leave, and a change of tags',
  about:
    'A member sets a tag and then leaves the cluster. Three members do this, one after another. For the new tag and for the leave, the table shows two times: until half of the other members have reported the change, and until all of them have reported it.',
  kinds: ['go', 'ours', 'mixed'],
  figures: {
    'new tag at half': delay,
    'new tag at all': delay,
    'leave known to half': delay,
    'leave known to all': delay,
  },
  cases: [sized(10, 'lan'), sized(30, 'lan'), sized(30, 'local')],
  quickCases: [sized(3, 'local')],
  run: (context) =>
    withCluster({ ...context, ...context.case }, async (cluster) => {
      await cluster.knit();
      await cluster.watch(context.isQuick ? 500 : settleMs);
      const times = context.isQuick ? 1 : 3;
      const runs: Record<string, number>[] = [];
      for (let time = 1; time <= times; time++) {
        const place = cluster.watchers.length - time;
        const tags = await changed(cluster, place, 'Update');
        const leave = await changed(cluster, place, 'Leave');
        runs.push({
          'new tag at half': tags.half,
          'new tag at all': tags.all,
          'leave known to half': leave.half,
          'leave known to all': leave.all,
        });
      }
      return gathered(runs);
    }),
};

/** What the one at this place does; all behind it have left already. */
async function changed(
  cluster: Cluster,
  place: number,
  word: 'Update' | 'Leave',
): Promise<Record<SpreadFigure, number>> {
  const subject = cluster.watchers[place];
  if (subject === undefined) throw new Error(`there is no member ${place}`);
  const hearers = cluster.watchers.slice(0, place);
  const { client, agent } = subject;
  const startedAtMs = performance.now();
  const done = word === 'Update' ? client.updateTags({ bench: 'new' }) : client.leave();
  const spreading = { hearers, word, name: agent.name, startedAtMs, deadlineMs };
  const [delays] = await Promise.all([spread(spreading), done]);
  return delays;
}
