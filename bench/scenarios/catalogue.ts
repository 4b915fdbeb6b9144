/** Many large services: how long until a burst of them is at all agents, and until a newcomer has them. */

import { createNode } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';
import type { ServiceSummary } from 'folkmoot/registry';
import type { Agent } from '../agent.ts';
import { withCluster } from '../cluster.ts';
import { pause, until } from '../pause.ts';
import { sized } from '../scenario.ts';
import type { Scenario } from '../scenario.ts';
import { cpuMs } from '../usage.ts';
import type { Watcher } from '../watcher.ts';

const deadlineMs = 60_000;
const settleMs = 3_000;
const service = 'bench';
const delay = { unit: 'ms', better: 'lower', ceiling: deadlineMs } as const;
const cpu = { unit: 'ms', better: 'lower' } as const;
const flagsAt = (): readonly string[] => ['-registry'];

export const serviceBurst: Scenario = {
  name: 'service-burst',
  title: 'Services: 500 at once',
  about:
    'A client registers 500 services of 1 KiB at one agent, all at once over RPC. The row "at all" shows the time from the first request until every agent lists all 500 services. The goal for this time is 5 s. The "owner" is the agent at which the services are registered. The row "each other" shows the CPU time of one of the other agents.',
  kinds: ['ours'],
  figures: {
    registered: delay,
    'at all': delay,
    'CPU time, owner': cpu,
    'CPU time, each other': cpu,
  },
  cases: [sized(31, 'lan')],
  quickCases: [sized(3, 'local')],
  run: (context) =>
    withCluster({ ...context, ...context.case, flagsAt }, async (cluster) => {
      await cluster.knit();
      await pause(context.isQuick ? 500 : settleMs);
      const count = context.isQuick ? 20 : 500;
      const before = cluster.agents.map(cpuMsOf);
      const startedAt = performance.now();
      await register(cluster.first, count);
      const registered = performance.now() - startedAt;
      await allList(cluster.watchers, count);
      const atAll = performance.now() - startedAt;
      const [owner = 0, ...others] = cluster.agents.map(
        (agent, at) => cpuMsOf(agent) - (before[at] ?? 0),
      );
      return {
        registered,
        'at all': atAll,
        'CPU time, owner': owner,
        'CPU time, each other': others,
      };
    }),
};

export const catalogueJoin: Scenario = {
  name: 'catalogue-join',
  title: 'Services: a newcomer',
  about:
    'Each of ten agents has 1,000 services. Each service has a size of 1 KiB. A new node calls `createRegistry` and then joins the agents. The table shows the time until `join()` resolves. The benchmark checks that the node has all 10,000 services at that moment. Each run repeats the measurement with five new nodes, one after another. The goal is that `join()` resolves within 2 s.',
  kinds: ['ours'],
  figures: { 'has all': delay },
  cases: [sized(10, 'lan')],
  quickCases: [sized(2, 'local')],
  run: (context) =>
    withCluster({ ...context, ...context.case, flagsAt }, async (cluster) => {
      const each = context.isQuick ? 20 : 1_000;
      const all = each * cluster.watchers.length;
      for (const watcher of cluster.watchers) await register(watcher, each);
      await cluster.knit();
      await allList(cluster.watchers, all);
      await pause(context.isQuick ? 0 : settleMs);
      const times: number[] = [];
      for (let number = 0; number < (context.isQuick ? 1 : 5); number += 1) {
        times.push(await joinMs(`newcomer-${number}`, cluster.first.agent.address, all));
      }
      return { 'has all': times };
    }),
};

/** The metadata differs from service to service, so that compression gains no more than it would on real ones. */
async function register({ client }: Watcher, count: number): Promise<void> {
  const all = Array.from({ length: count }, (_, number) => {
    const data = Buffer.from(crypto.getRandomValues(new Uint8Array(500))).toString('hex');
    const id = `${service}-${number}`;
    return client.ask('folkmoot-register', { service, id, port: 8_080, meta: { data } });
  });
  await Promise.all(all);
}

async function allList(watchers: readonly Watcher[], count: number): Promise<void> {
  for (const { client } of watchers) {
    const hasAll = async (): Promise<boolean> => {
      const services = (await client.ask('folkmoot-services', {})) as readonly ServiceSummary[];
      return services[0]?.instances === count;
    };
    if (!(await until(hasAll, deadlineMs, 20))) throw new Error('an agent lacks services');
  }
}

async function joinMs(name: string, seed: string, count: number): Promise<number> {
  const node = await createNode({ name, bind: '127.0.0.1:0', logger: false });
  try {
    const registry = await createRegistry(node);
    const startedAt = performance.now();
    await node.join([seed]);
    const { length } = registry.resolve(service);
    if (length !== count) throw new Error(`the newcomer has ${length} of ${count} services`);
    return performance.now() - startedAt;
  } finally {
    await node.stop();
  }
}

function cpuMsOf({ child }: Agent): number {
  return cpuMs(child.process.pid ?? 0);
}
