/** Measures the time from the start of a process until its RPC port answers, and until the cluster lists it. */

import { fileURLToPath } from 'node:url';
import { Child } from '../../test/support/processes/child.ts';
import { launch, whenReady } from '../agents/agent.ts';
import { withCluster } from '../agents/cluster.ts';
import { embeddedRuns, launchEmbedded } from '../agents/embedded.ts';
import { until } from '../harness/pause.ts';
import { gathered } from '../harness/samples.ts';
import type { RunContext, Scenario } from '../harness/scenario.ts';
import { cpuMs } from '../harness/usage.ts';
import type { Watcher } from '../agents/watcher.ts';

const ownProgram = fileURLToPath(new URL('../../dist/agent/main.js', import.meta.url));
const deadlineMs = 30_000;
const onlyCase = { label: 'one process', nodes: 1, profile: 'lan' } as const;

export const start: Scenario = {
  name: 'start',
  title: 'Start',
  about:
    '"RPC ready" and "joined" count from the start of the process, and the seed is a Go agent. "Embedded" is a program that calls `createNode`.',
  published: { repeats: 9 },
  kinds: ['go', 'folkmoot', 'embedded'],
  figures: {
    'RPC ready': { unit: 'ms', better: 'lower' },
    'CPU time until then': { unit: 'ms', better: 'lower' },
    'joined, seen by the seed': { unit: 'ms', better: 'lower', ceiling: deadlineMs },
    'the command `version`': { unit: 'ms', better: 'lower' },
    'the command `members`': { unit: 'ms', better: 'lower' },
    '`createNode` to joined': { unit: 'ms', better: 'lower' },
  },
  cases: [onlyCase],
  quickCases: [onlyCase],
  run: (context) =>
    withCluster({ ...seedOf(context), nodes: 1 }, async (cluster) => {
      await cluster.watch(0);
      const times = context.isQuick ? 1 : 5;
      const runs: Record<string, number>[] = [];
      for (let time = 0; time < times; time++) {
        runs.push(await once(context, cluster.first, `new-${time}`));
      }
      return gathered(runs);
    }),
};

function seedOf({ peer, case: { profile } }: RunContext) {
  return { kind: 'go', peer, profile } as const;
}

function once(context: RunContext, seed: Watcher, name: string): Promise<Record<string, number>> {
  return context.kind === 'embedded'
    ? embeddedStarts(context, seed, name)
    : agentStarts(context, seed, name);
}

async function agentStarts(
  { kind, peer, case: { profile } }: RunContext,
  seed: Watcher,
  name: string,
): Promise<Record<string, number>> {
  const flags = [`-join=${seed.agent.address}`];
  const agent = await launch({
    kind: kind === 'go' ? 'go' : 'folkmoot',
    peer,
    name,
    profile,
    flags,
  });
  const startedAtMs = agent.child.startedAtMs;
  try {
    const client = await whenReady(agent);
    const readyAtMs = performance.now();
    const usedMs = cpuMs(agent.child.process.pid ?? 0);
    const joinedAtMs = await seenBy(seed, name, startedAtMs);
    await client.close();
    const program = kind === 'go' ? [peer.binary] : [process.execPath, ownProgram];
    return {
      'RPC ready': readyAtMs - startedAtMs,
      'CPU time until then': usedMs,
      'joined, seen by the seed': joinedAtMs - startedAtMs,
      'the command `version`': await runMs([...program, 'version']),
      'the command `members`': await runMs([
        ...program,
        'members',
        `-rpc-addr=${agent.rpcAddress}`,
      ]),
    };
  } finally {
    await agent[Symbol.asyncDispose]();
  }
}

async function runMs([command = '', ...args]: readonly string[]): Promise<number> {
  const child = new Child({ command, args });
  await child.ended;
  if (child.process.exitCode !== 0) throw new Error(child.text());
  return performance.now() - child.startedAtMs;
}

async function embeddedStarts(
  { case: { profile } }: RunContext,
  seed: Watcher,
  name: string,
): Promise<Record<string, number>> {
  const child = launchEmbedded({ name, profile, join: [seed.agent.address] });
  try {
    const joinedAtMs = await seenBy(seed, name, child.startedAtMs);
    const { joinMs } = await embeddedRuns(child);
    return {
      'joined, seen by the seed': joinedAtMs - child.startedAtMs,
      '`createNode` to joined': joinMs,
    };
  } finally {
    await child.kill();
  }
}

async function seenBy(seed: Watcher, name: string, startedAtMs: number): Promise<number> {
  await until(() => seed.seenAtMs('Join', name) !== undefined, deadlineMs, 2);
  return seed.seenAtMs('Join', name) ?? startedAtMs + deadlineMs;
}
