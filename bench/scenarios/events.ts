/** User events, one at a time: when they are everywhere, and whether they get there. */

import { withCluster } from '../agents/cluster.ts';
import { EventHearers } from '../agents/event-hearers.ts';
import { delaysOf, spreadOneByOne } from '../agents/one-by-one.ts';
import { pause } from '../harness/pause.ts';
import { sized } from '../harness/scenario.ts';
import type { Scenario } from '../harness/scenario.ts';

/** Longer than any gossip lasts: what is not there by then is lost. */
const deadlineMs = 5_000;
const settleMs = 5_000;
const delay = { unit: 'ms', better: 'lower', ceiling: deadlineMs } as const;

export const events: Scenario = {
  name: 'events',
  title: 'User events: spread',
  about:
    'The members take turns to emit sixty events of 64 bytes. "At all" is the time until every member has an event. An event counts as lost if a member still lacks it after 5 s.',
  kinds: ['go', 'folkmoot', 'mixed'],
  figures: {
    'at half, p50': delay,
    'at all, p50': delay,
    'at all, p99': delay,
    'lost, of 100': { unit: '', better: 'lower' },
  },
  cases: [sized(10, 'lan'), sized(30, 'lan'), sized(30, 'local')],
  quickCases: [sized(3, 'local')],
  run: (context) =>
    withCluster({ ...context, ...context.case }, async (cluster) => {
      await cluster.knit();
      const hearers = new EventHearers(cluster.watchers);
      await pause(context.isQuick ? 500 : settleMs);
      const count = context.isQuick ? 5 : 60;
      const spreads = await spreadOneByOne(cluster, hearers, { count, deadlineMs });
      hearers.close();
      return { ...delaysOf(spreads), 'lost, of 100': (spreads.lost * 100) / count };
    }),
};
