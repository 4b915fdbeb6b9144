/** The exchange of a whole state of a thousand members. */

import { withCrowdedAgent } from '../agents/crowded.ts';
import { pause } from '../harness/pause.ts';
import { gathered } from '../harness/samples.ts';
import type { Case, Scenario } from '../harness/scenario.ts';
import { cpuMs } from '../harness/usage.ts';

const settleMs = 2_000;
const betweenMs = 20;

export const pushPull: Scenario = {
  name: 'push-pull',
  title: 'Push/pull',
  about:
    'The benchmark sends the states of all members to an agent that already knows these members. The agent replies with its own member list. An exchange begins when the benchmark connects to the agent, and ends when the agent closes the connection. The CPU time is measured in the agent process, per exchange.',
  kinds: ['go', 'folkmoot'],
  figures: {
    exchange: { unit: 'ms', better: 'lower' },
    'CPU time': { unit: 'ms', better: 'lower' },
  },
  cases: [sizeOf(30), sizeOf(1_000)],
  quickCases: [sizeOf(5)],
  async run({ kind, peer, isQuick, case: { nodes: members, profile } }) {
    const crowded = { kind: kind === 'go' ? 'go' : 'folkmoot', peer, profile, members } as const;
    return withCrowdedAgent(crowded, async ({ agent, crowd }) => {
      await pause(isQuick ? 0 : settleMs);
      const pid = agent.child.process.pid ?? 0;
      const runs: Record<string, number>[] = [];
      for (let time = 0; time < (isQuick ? 2 : 30); time++) {
        const beforeMs = cpuMs(pid);
        const startedAtMs = performance.now();
        await crowd.join(agent.address);
        const exchange = performance.now() - startedAtMs;
        await pause(betweenMs);
        runs.push({ exchange, 'CPU time': cpuMs(pid) - beforeMs });
      }
      return gathered(runs);
    });
  },
};

function sizeOf(nodes: number): Case {
  return { label: `${nodes.toLocaleString('en')} members`, nodes, profile: 'lan' };
}
