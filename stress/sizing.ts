/**
 * Checks the table of docs/operations/COSTS.md: by a cluster of real processes, and its memory by one process in a
 * swarm.
 */

import { fileURLToPath } from 'node:url';

import { pause } from '../bench/harness/pause.ts';
import { sum } from '../bench/harness/statistics.ts';
import { Swarm } from '../bench/swarm/swarm.ts';
import { cpuMs, memoryOf } from '../bench/harness/usage.ts';
import { parseChoice } from '../src/node/options/option-values.ts';
import { profiles } from '../src/node/options/profiles.ts';
import { idleCost } from '../src/node/observing/sizing.ts';
import type { ClusterSize, IdleCost } from '../src/node/observing/sizing.ts';
import { OrderedChild } from '../test/support/processes/ordered-child.ts';
import { stressScenario, tableLines } from './support/scenario.ts';

const program = fileURLToPath(new URL('support/resting-member.mjs', import.meta.url));
const settleMs = 45_000;
/** Machines differ, so a figure may be off by this factor. */
const tolerance = 2;

interface Measured {
  readonly size: ClusterSize;
  readonly cost: Partial<IdleCost>;
}

interface MemberNumbers {
  readonly address: string;
  readonly bytesSent: number;
  readonly instances: number;
}

export default stressScenario({
  about: 'what members cost at rest, beside the table of docs/operations/COSTS.md',
  options: { nodes: 10, swarm: 1_000, seconds: 90, profile: 'lan' },
  async run({ nodes, swarm, seconds, profile }) {
    const timing = profiles[parseChoice('profile', profile, ['lan', 'wan', 'local'])];
    const measured = await Promise.all([
      ofCluster(nodes, profile, seconds),
      ofSwarm(swarm, 1),
      ofSwarm(swarm, 10),
    ]);
    const rows = measured.flatMap(({ size, cost }) =>
      Object.entries(cost).map(([name, value]) => {
        const expected = idleCost(size, timing)[name as keyof IdleCost];
        return [
          Math.round(value),
          Math.round(expected),
          name,
          size.members,
          size.instances,
        ] as const;
      }),
    );
    return {
      ok: rows.every(
        ([value, expected]) => Math.max(value / expected, expected / value) <= tolerance,
      ),
      ran: rows.length * seconds,
      lines: tableLines(['measured', 'table', 'of', 'members', 'instances'], rows),
    };
  },
});

async function ofCluster(members: number, profile: string, seconds: number): Promise<Measured> {
  const children: OrderedChild[] = [];
  const seeds: string[] = [];
  try {
    for (let index = 0; index < members; index += 1) {
      const args = [program, `server-${index}`, profile, ...seeds.slice(0, 1)];
      const child = new OrderedChild({ args });
      children.push(child);
      seeds.push((await numbersOf(child)).address);
    }
    await pause(settleMs);
    const pids = children.map((child) => child.process.pid ?? 0);
    const before = { bytes: await bytesSentBy(children), cpuMs: sum(pids.map(cpuMs)) };
    await pause(seconds * 1_000);
    const cost = {
      cpuMsPerMinute: (60 * (sum(pids.map(cpuMs)) - before.cpuMs)) / members / seconds,
      bytesPerSecond: ((await bytesSentBy(children)) - before.bytes) / members / seconds,
      memoryMb: sum(pids.map((pid) => memoryOf(pid).residentMb)) / members,
    };
    return { size: { members, instances: members }, cost };
  } finally {
    await Promise.all(children.map((child) => child.kill()));
  }
}

async function ofSwarm(members: number, servicesEach: number): Promise<Measured> {
  const swarm = await Swarm.start(members - 1);
  try {
    await swarm.join();
    await swarm.offer(servicesEach);
    await pause(settleMs);
    return {
      size: { members, instances: members * servicesEach },
      cost: { memoryMb: memoryOf(swarm.pid).residentMb },
    };
  } finally {
    await swarm[Symbol.asyncDispose]();
  }
}

async function bytesSentBy(children: readonly OrderedChild[]): Promise<number> {
  const numbers = await Promise.all(children.map(numbersOf));
  if (numbers.some(({ instances }) => instances !== children.length))
    throw new Error('the cluster is not at rest');
  return sum(numbers.map(({ bytesSent }) => bytesSent));
}

function numbersOf(child: OrderedChild): Promise<MemberNumbers> {
  return child.order('numbers');
}
