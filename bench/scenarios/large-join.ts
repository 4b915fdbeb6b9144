/** What it costs one process to join a large cluster. */

import { fileURLToPath } from 'node:url';
import { Child } from '../../test/support/processes/child.ts';
import { launch, whenReady } from '../agents/agent.ts';
import { pause, until } from '../harness/pause.ts';
import type { Case, RunContext, Samples, Scenario } from '../harness/scenario.ts';
import { withLargeSeed } from '../swarm/large-seed.ts';
import { cpuMs, threadCpuMs } from '../harness/usage.ts';

const program = fileURLToPath(new URL('../swarm/joining-process.mjs', import.meta.url));
const servicesEach = 3;
const deadlineMs = 120_000;
const time = { unit: 'ms', better: 'lower' } as const;

export const largeJoin: Scenario = {
  name: 'large-join',
  title: 'One process joins thousands',
  about:
    'A process joins simulated members, each of which offers three services. The CPU time counts from the start of the process until two seconds after it knows the cluster. The Serf agent gets only the members. The embedded node also fetches all instances, and watches a service that every member offers.',
  kinds: ['go', 'embedded'],
  figures: { 'CPU time': time, 'main thread': time },
  cases: [10, 1_000, 5_000].map(sizeOf),
  quickCases: [sizeOf(10)],
  run: (context) =>
    withLargeSeed(context.case.nodes, servicesEach, (seed) =>
      (context.kind === 'go' ? serfJoins : programJoins)(context, seed),
    ),
};

async function serfJoins(context: RunContext, seed: string): Promise<Samples> {
  const agent = await launch({ kind: 'go', peer: context.peer, name: 'joiner', profile: 'lan' });
  try {
    const client = await whenReady(agent);
    await client.join([seed]);
    await settle(context);
    const usedMs = cpuMs(agent.child.process.pid ?? 0);
    const { length } = await client.members();
    await client.close();
    if (length <= context.case.nodes) throw new Error(`only ${length} members are known`);
    return { 'CPU time': usedMs };
  } finally {
    await agent[Symbol.asyncDispose]();
  }
}

async function programJoins(context: RunContext, seed: string): Promise<Samples> {
  const child = new Child({ command: process.execPath, args: [program, seed] });
  try {
    await until(() => child.lines.length > 0 || child.hasEnded, deadlineMs, 20);
    if (Number(child.lines[0]) !== context.case.nodes * servicesEach)
      throw new Error(`not all instances are known\n${child.text()}`);
    await settle(context);
    const { pid = 0 } = child.process;
    return { 'CPU time': cpuMs(pid), 'main thread': threadCpuMs(pid) };
  } finally {
    await child.kill();
  }
}

async function settle({ isQuick }: RunContext): Promise<void> {
  if (!isQuick) await pause(2_000);
}

function sizeOf(nodes: number): Case {
  return { label: `${nodes.toLocaleString('en')} members`, nodes, profile: 'lan' };
}
