/** What a cluster costs that nobody uses. */

import { withBare } from '../bare.ts';
import { withCluster } from '../cluster.ts';
import { pause } from '../pause.ts';
import { sized } from '../scenario.ts';
import type { RunContext, Samples, Scenario } from '../scenario.ts';
import { median, sum } from '../statistics.ts';
import { cpuMs, memoryOf } from '../usage.ts';

/** After this time, gossip about the joins has ended. V8 still optimises some functions for about a minute more. */
const settleMs = 30_000;
const measuredMs = 30_000;

export const idle: Scenario = {
  name: 'idle',
  title: 'At rest: CPU and memory of an agent',
  about:
    '"CPU per agent and minute" is measured over a period of 30 s, which begins 30 s after all agents have joined. Memory is measured at the end of that period. "The first minute" begins as soon as all agents have joined, and "the second minute" follows it. Proportional memory (PSS) divides each shared memory page among the processes that use it. For example, the processes share the binary of Node or Serf. "Bare Node" is one process with an idle thread and idle sockets.',
  kinds: ['go', 'released', 'ours', 'bare'],
  figures: {
    'CPU per agent and minute': { unit: 'ms', better: 'lower' },
    'CPU in the first minute': { unit: 'ms', better: 'lower' },
    'CPU in the second minute': { unit: 'ms', better: 'lower' },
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
    const atJoinMs = sum(pids.map(cpuMs));
    await pause(context.isQuick ? 200 : settleMs);
    const startedAtMs = performance.now();
    const before = pids.map(cpuMs);
    await pause(context.isQuick ? 500 : measuredMs);
    const used = pids.map((pid, index) => cpuMs(pid) - (before[index] ?? 0));
    const minutes = (performance.now() - startedAtMs) / 60_000;
    const memory = pids.map(memoryOf);
    const afterMinuteMs = sum(before) + sum(used);
    await pause(context.isQuick ? 200 : 60_000);
    return {
      'CPU per agent and minute': sum(used) / pids.length / minutes,
      'CPU in the first minute': (afterMinuteMs - atJoinMs) / pids.length,
      'CPU in the second minute': (sum(pids.map(cpuMs)) - afterMinuteMs) / pids.length,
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
