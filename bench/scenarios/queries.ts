/** A query that every member answers: when the last answer is there. */

import { withCluster } from '../cluster.ts';
import { spreadOneByOne } from '../one-by-one.ts';
import { pause } from '../pause.ts';
import { QueryAnswers } from '../query-answers.ts';
import { sized } from '../scenario.ts';
import type { Scenario } from '../scenario.ts';
import { percentile } from '../statistics.ts';

/** Of the query too: an answer that is not there by then does not come. */
const deadlineMs = 5_000;
const settleMs = 5_000;
const delay = { unit: 'ms', better: 'lower', ceiling: deadlineMs } as const;

export const queries: Scenario = {
  name: 'queries',
  title: 'Queries answered by all',
  about:
    'The members take turns to send a query. They send sixty queries in total. At every member, an RPC client answers each query. "Half" is the time until half of the answers to a query have arrived. "All" is the time until all answers have arrived. A query counts as incomplete if an answer is still missing after 5 s.',
  kinds: ['go', 'ours', 'mixed'],
  figures: {
    'half, p50': delay,
    'all, p50': delay,
    'all, p99': delay,
    'incomplete, of 100': { unit: '', better: 'lower' },
  },
  cases: [sized(10, 'lan'), sized(30, 'lan'), sized(30, 'local')],
  quickCases: [sized(3, 'local')],
  run: (context) =>
    withCluster({ ...context, ...context.case }, async (cluster) => {
      await cluster.knit();
      const answers = new QueryAnswers(cluster.watchers, deadlineMs);
      await pause(context.isQuick ? 500 : settleMs);
      const count = context.isQuick ? 2 : 60;
      const { half, all, lost } = await spreadOneByOne(cluster, answers, {
        count,
        betweenMs: 200,
        deadlineMs,
      });
      answers.close();
      return {
        'half, p50': percentile(half, 0.5),
        'all, p50': percentile(all, 0.5),
        'all, p99': percentile(all, 0.99),
        'incomplete, of 100': (lost * 100) / count,
      };
    }),
};
