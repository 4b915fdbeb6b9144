/** What a cluster costs that nobody uses. */

import { withBare } from '../agents/bare.ts';
import { withCluster } from '../agents/cluster.ts';
import { pause } from '../harness/pause.ts';
import { sized } from '../harness/scenario.ts';
import type { RunContext, Samples, Scenario } from '../harness/scenario.ts';
import { median, sum } from '../harness/statistics.ts';
import { cpuMs, memoryOf } from '../harness/usage.ts';

/** After this time, gossip about the joins has ended. V8 still optimises some functions for about a minute more. */
const settleMs = 30_000;
const measuredMs = 30_000;
const minuteMs = 60_000;

export const idle: Scenario = {
  name: 'idle',
  title: 'At rest: CPU and memory of an agent',
  about:
    'The first minute begins when all agents have joined. Its second half gives the CPU time at rest. Proportional memory (PSS) divides each shared page among the processes that share it. "Bare Node" is a process with an idle worker thread and idle sockets. All kinds run at the same time.',
  published: { cases: /N = 10, lan/, repeats: 3 },
  kinds: ['go', 'folkmoot', 'bare'],
  isConcurrent: true,
  figures: {
    'CPU per agent and minute': { unit: 'ms', better: 'lower' },
    'CPU in the first minute': { unit: 'ms', better: 'lower' },
    'resident memory': { unit: 'MB', better: 'lower' },
    'proportional memory': { unit: 'MB', better: 'lower' },
  },
  cases: (['lan', 'local'] as const).flatMap((profile) =>
    [1, 10, 30].map((nodes) => sized(nodes, profile)),
  ),
  quickCases: [sized(2, 'local')],
  run: (context) => (context.kind === 'bare' ? measureBare(context) : measureAgents(context)),
};

function measureAgents(context: RunContext): Promise<Samples> {
  return withCluster({ ...context, ...context.case }, async (cluster) => {
    await cluster.knit();
    const pids = cluster.agents.map(({ child }) => child.process.pid ?? 0);
    const usedWithin = async (forMs: number): Promise<number> => {
      const beforeMs = sum(pids.map(cpuMs));
      await pause(context.isQuick ? 200 : forMs);
      return (sum(pids.map(cpuMs)) - beforeMs) / pids.length;
    };
    const [firstMs, secondMs] = [await usedWithin(settleMs), await usedWithin(measuredMs)];
    const memory = pids.map(memoryOf);
    return {
      'CPU per agent and minute': (secondMs * minuteMs) / measuredMs,
      'CPU in the first minute': firstMs + secondMs,
      'resident memory': median(memory.map(({ residentMb }) => residentMb)),
      'proportional memory': median(memory.map(({ proportionalMb }) => proportionalMb)),
    };
  });
}

function measureBare({ isQuick }: RunContext): Promise<Samples> {
  return withBare(async ({ pid }) => {
    await pause(isQuick ? 200 : settleMs);
    return { 'resident memory': memoryOf(pid).residentMb };
  });
}
