/** A service is registered at one agent: when every agent resolves it. */

import type { Subscription } from 'rxjs';
import { withCluster } from '../agents/cluster.ts';
import { delaysOf, spreadOneByOne } from '../agents/one-by-one.ts';
import type { News } from '../agents/one-by-one.ts';
import { pause } from '../harness/pause.ts';
import { sized } from '../harness/scenario.ts';
import type { Scenario } from '../harness/scenario.ts';
import type { Watcher } from '../agents/watcher.ts';

const deadlineMs = 30_000;
const settleMs = 5_000;
const service = 'bench';
const delay = { unit: 'ms', better: 'lower', ceiling: deadlineMs } as const;

export const registry: Scenario = {
  name: 'registry',
  title: 'Services: a change at all',
  about:
    'Forty services are registered over RPC, one after another and at different agents. "At all" is the time until a watch at every agent has reported the service. Serf has no services.',
  published: { cases: /N = 30/, figures: /at all/, repeats: 3 },
  kinds: ['folkmoot'],
  figures: {
    'at half, p50': delay,
    'at all, p50': delay,
    'at all, p99': delay,
  },
  cases: [sized(10, 'lan'), sized(30, 'lan')],
  quickCases: [sized(3, 'local')],
  run: (context) =>
    withCluster({ ...context, ...context.case, flagsAt: () => ['-registry'] }, async (cluster) => {
      await cluster.knit();
      const seen = new Map<string, number[]>();
      const watches = cluster.watchers.map((watcher) => follow(watcher, seen));
      await pause(context.isQuick ? 500 : settleMs);
      const idOf = (number: number): string => `bench-${number}`;
      const news: News = {
        send: ({ client }, number) =>
          client.ask('folkmoot-register', { service, id: idOf(number), port: 8_080 }),
        cameAtMs: (number) => seen.get(idOf(number)) ?? [],
      };
      const count = context.isQuick ? 3 : 40;
      const spreads = await spreadOneByOne(cluster, news, { count, deadlineMs });
      for (const watch of watches) watch.unsubscribe();
      return delaysOf(spreads);
    }),
};

interface Instances {
  readonly instances: readonly { readonly id: string }[];
}

/** Notes when an id was first seen at this agent. */
function follow({ client }: Watcher, seen: Map<string, number[]>): Subscription {
  const known = new Set<string>();
  return client.follow('folkmoot-watch', { service }).subscribe({
    next: (record) => {
      for (const { id } of (record as Instances).instances) {
        if (known.has(id)) continue;
        known.add(id);
        const times = seen.get(id) ?? [];
        seen.set(id, times);
        times.push(performance.now());
      }
    },
    error: () => undefined,
  });
}
