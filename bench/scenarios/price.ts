/** Compares this version with 0.2.0, which had its dependencies inside and a code cache of its own. */

import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { launch, whenReady } from '../agent.ts';
import { builds } from '../builds.ts';
import { withCrowdedAgent, withEmbedded } from '../crowded.ts';
import { embeddedRuns, launchEmbedded } from '../embedded.ts';
import { pause } from '../pause.ts';
import { gathered } from '../samples.ts';
import type { RunContext, Samples, Scenario } from '../scenario.ts';
import { cpuMs, memoryOf } from '../usage.ts';
import { ask } from './rpc.ts';
import { runMs } from './start.ts';

const lower = (unit: string) => ({ unit, better: 'lower' }) as const;
const onlyCase = { label: '30 members', nodes: 30, profile: 'lan' } as const;
/** Version 0.2.0 saves its code cache 3 s after its start. */
const cacheSavedMs = 3_500;

export const price: Scenario = {
  name: 'price',
  title: 'Beside version 0.2.0',
  about:
    'This benchmark compares version 0.2.0 with a later version of Folkmoot. Before the benchmark measures how long a version takes to start, it runs that version once. If the version has a cache of compiled code, this first run fills the cache. On Node.js 20, only version 0.2.0 has such a cache. Memory is measured ten seconds after the other members have joined the measured node. "Memory added by embedding" is the memory of a program that embeds a node, minus the memory of an empty Node process. For the row "RPC requests", one client keeps 32 `members` requests in flight for 3 s.',
  kinds: ['released', 'ours'],
  figures: {
    'memory added by embedding': lower('MB'),
    'start of a program that embeds a node': lower('ms'),
    'start of an agent': lower('ms'),
    '`folkmoot members`': lower('ms'),
    'RPC requests': { unit: '1/s', better: 'higher' },
    'CPU time of a user event': lower('µs'),
  },
  cases: [onlyCase],
  quickCases: [{ ...onlyCase, label: '5 members', nodes: 5 }],
  async run(context) {
    const dist = join(builds[context.kind === 'released' ? 'released' : 'ours'], 'dist');
    const entry = pathToFileURL(join(dist, 'index.js')).href;
    const build = { entry, script: join(dist, 'agent', 'main.js') };
    const running = await onceRunning(context, build);
    const starts = [];
    for (let time = 0; time < (context.isQuick ? 1 : 7); time++) {
      starts.push(await start(context, build));
    }
    return { ...(await embedding(context, build)), ...gathered(starts), ...running };
  },
};

interface Build {
  readonly entry: string;
  readonly script: string;
}

async function embedding(context: RunContext, { entry }: Build): Promise<Samples> {
  const { nodes: members, profile } = context.case;
  const options = { profile, entry, settleMs: context.isQuick ? 200 : 10_000 };
  const residentMb = (pid: number): number => memoryOf(pid).residentMb;
  const [bareMb, embeddedMb] = await Promise.all([
    withEmbedded({ ...options, members: 0 }, residentMb),
    withEmbedded({ ...options, members }, residentMb),
  ]);
  return { 'memory added by embedding': embeddedMb - bareMb };
}

async function start(
  { peer, case: { profile } }: RunContext,
  { entry, script }: Build,
): Promise<Record<string, number>> {
  const program = launchEmbedded({ name: 'embedded', profile, entry });
  let programMs: number;
  try {
    await embeddedRuns(program);
    programMs = performance.now() - program.startedAtMs;
  } finally {
    await program.kill();
  }
  const agent = await launch({ kind: 'ours', peer, name: 'started', profile, script });
  try {
    const client = await whenReady(agent);
    const agentMs = performance.now() - agent.child.startedAtMs;
    await client.close();
    return {
      'start of a program that embeds a node': programMs,
      'start of an agent': agentMs,
      '`folkmoot members`': await membersMs(script, agent.rpcAddress),
    };
  } finally {
    await agent[Symbol.asyncDispose]();
  }
}

function membersMs(script: string, rpcAddress: string): Promise<number> {
  return runMs([process.execPath, script, 'members', `-rpc-addr=${rpcAddress}`]);
}

/** Also fills the code caches for the starts that follow. */
function onceRunning(context: RunContext, { script }: Build): Promise<Samples> {
  const {
    peer,
    isQuick,
    case: { nodes, profile },
  } = context;
  const options = { kind: 'ours', peer, profile, members: nodes, script } as const;
  return withCrowdedAgent(options, async ({ agent, client }) => {
    await membersMs(script, agent.rpcAddress);
    if (!isQuick) await pause(cacheSavedMs);
    const times = isQuick
      ? { warmUpMs: 100, durationMs: 200 }
      : { warmUpMs: 2_000, durationMs: 3_000 };
    const load = await ask({ ...times, address: agent.rpcAddress, command: 'members', depth: 32 });
    const events = isQuick ? 20 : 3_000;
    const emitAll = async (): Promise<void> => {
      for (let sent = 0; sent < events; sent++) await client.emit(`deploy-${sent}`);
    };
    await emitAll(); // Warms up the compiler.
    const pid = agent.child.process.pid ?? 0;
    const beforeMs = cpuMs(pid);
    await emitAll();
    return {
      'RPC requests': load.requestsPerSecond,
      'CPU time of a user event': ((cpuMs(pid) - beforeMs) * 1_000) / events,
    };
  });
}
