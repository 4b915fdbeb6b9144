/** User events and queries, one after the other, each from another member: none may be lost. */

import { withCluster } from '../bench/agents/cluster.ts';
import { EventHearers } from '../bench/agents/event-hearers.ts';
import { spreadOneByOne } from '../bench/agents/one-by-one.ts';
import type { Spreads } from '../bench/agents/one-by-one.ts';
import { pause } from '../bench/harness/pause.ts';
import { QueryAnswers } from '../bench/agents/query-answers.ts';
import type { Kind } from '../bench/harness/scenario.ts';
import { percentile } from '../bench/harness/statistics.ts';
import { newestPeer } from '../test/support/machine/peer-records.ts';
import { stressScenario, tableLines } from './support/scenario.ts';

/** What is not everywhere after this does not come; queries last as long. */
const deadlineMs = 5_000;
const settleMs = 5_000;

export default stressScenario({
  about: 'events and queries, one after the other: does each get everywhere, and all answers back?',
  options: { nodes: 30, count: 1_000, kind: 'folkmoot' },
  async run({ nodes, count, kind }) {
    const peer = newestPeer();
    if (peer === undefined) throw new Error('There is no Go agent: npm run setup says why.');
    // It is checked where the agents are launched.
    const setting = { kind: kind as Kind, nodes, profile: 'lan', peer } as const;
    const { events, queries } = await withCluster(setting, async (cluster) => {
      await cluster.knit();
      await pause(settleMs);
      const hearers = new EventHearers(cluster.watchers);
      const answers = new QueryAnswers(cluster.watchers, deadlineMs);
      // The streams of all are open.
      await pause(settleMs);
      const options = { count, deadlineMs };
      const results = {
        events: await spreadOneByOne(cluster, hearers, options),
        queries: await spreadOneByOne(cluster, answers, options),
      };
      hearers.close();
      answers.close();
      return results;
    });
    const head = ['one after the other', 'sent', 'lost', 'p50', 'p99', 'at most'];
    const rows = [rowOf('events', events), rowOf('queries, with all answers', queries)];
    return {
      ok: events.lost + queries.lost === 0,
      ran: events.all.length,
      lines: tableLines(head, rows),
    };
  },
});

function rowOf(what: string, { all, lost }: Spreads): readonly (string | number)[] {
  const times = [percentile(all, 0.5), percentile(all, 0.99), Math.max(...all)];
  return [what, all.length, lost, ...times.map((ms) => `${Math.round(ms)} ms`)];
}
