/** How many requests an agent answers on its RPC port. */

import { fileURLToPath } from 'node:url';
import { Child } from '../../test/support/processes/child.ts';
import { withBare } from '../agents/bare.ts';
import { withCrowdedAgent } from '../agents/crowded.ts';
import type { RpcLoad, RpcLoadReport } from '../rpc/rpc-load.ts';
import type { Case, Samples, Scenario } from '../harness/scenario.ts';
import { cpuMs } from '../harness/usage.ts';

const program = fileURLToPath(new URL('../rpc/rpc-process.mjs', import.meta.url));
const durationMs = 5_000;
const warmUpMs = 2_000;
/** The number of requests in flight. */
const depth = 32;
const rate = { unit: '1/s', better: 'higher' } as const;

export const rpc: Scenario = {
  name: 'rpc',
  title: 'RPC: requests a second',
  about:
    'One client sends `members` or `stats` for 5 s, after a warm-up. "Pipelined" keeps 32 requests in flight, and the CPU time is that of the agent for one such request. "Bare Node" is a server that parses nothing and always sends the same bytes.',
  kinds: ['go', 'folkmoot', 'bare'],
  figures: {
    pipelined: rate,
    'one after the other': rate,
    'CPU time of a request': { unit: 'µs', better: 'lower' },
    '`stats`, pipelined': rate,
    '`stats`, one after the other': rate,
  },
  cases: [sizeOf(30), sizeOf(1_000)],
  quickCases: [sizeOf(5)],
  async run({ kind, peer, isQuick, case: { nodes: members, profile } }) {
    const times = isQuick ? { durationMs: 200, warmUpMs: 100 } : { durationMs, warmUpMs };
    const askStats = async (address: string): Promise<Samples> => {
      const stats = { ...times, address, command: 'stats' };
      return {
        '`stats`, pipelined': (await ask({ ...stats, depth })).requestsPerSecond,
        '`stats`, one after the other': (await ask({ ...stats, depth: 1 })).requestsPerSecond,
      };
    };
    if (kind === 'bare') return withBare(({ rpcAddress }) => askStats(rpcAddress));
    const crowded = { kind: kind === 'go' ? 'go' : 'folkmoot', peer, profile, members } as const;
    return withCrowdedAgent(crowded, async ({ agent }) => {
      const base = { ...times, address: agent.rpcAddress, command: 'members' };
      const single = await ask({ ...base, depth: 1 });
      const pid = agent.child.process.pid ?? 0;
      const beforeMs = cpuMs(pid);
      const many = await ask({ ...base, depth });
      const usedMs = cpuMs(pid) - beforeMs;
      const requests = (many.requestsPerSecond * (base.durationMs + base.warmUpMs)) / 1_000;
      return {
        ...(await askStats(agent.rpcAddress)),
        pipelined: many.requestsPerSecond,
        'one after the other': single.requestsPerSecond,
        // Includes the warm-up, which runs at about the same rate.
        'CPU time of a request': (usedMs * 1_000) / requests,
      } satisfies Samples;
    });
  },
};

async function ask(load: RpcLoad): Promise<RpcLoadReport> {
  const child = new Child({ command: process.execPath, args: [program, JSON.stringify(load)] });
  await child.ended;
  const line = child.lines.at(-1) ?? '';
  if (!line.startsWith('{')) throw new Error(`the client broke off: ${child.text()}`);
  return JSON.parse(line) as RpcLoadReport;
}

function sizeOf(nodes: number): Case {
  return { label: `${nodes.toLocaleString('en')} members`, nodes, profile: 'lan' };
}
