/** What the reads that concern a whole fleet cost an agent, and how much memory it needs, beside Consul. */

import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { decode, encode } from 'dns-packet';
import { Resources } from '../../test/support/processes/resources.ts';
import type { AskedAgent } from '../consul/asked-agent.ts';
import { pause, until } from '../harness/pause.ts';
import type { Case, Scenario } from '../harness/scenario.ts';
import { cpuMsDuring, memoryOf, peakMemoryMb } from '../harness/usage.ts';
import { filledBuild, filledConsul } from '../large-fleet/filled-agent.ts';
import type { FilledAgent } from '../large-fleet/filled-agent.ts';
import { crowdName } from '../rpc/crowd.ts';

const ms = { unit: 'ms', better: 'lower' } as const;
const mb = { unit: 'MB', better: 'lower' } as const;
const consulMembersMax = 1_000;
const queriesPerSample = 20;

export const largeFleet: Scenario = {
  name: 'large-fleet',
  title: 'Reading a large fleet, beside Consul',
  about:
    'One agent knows many simulated members. Each offers `web` and nine of ninety other services, with one check each. Here the Go agent is `consul agent -dev`, which gets the same entries through its catalog. The times are the CPU time of all threads for one request. A check changes before each HTTP request. Folkmoot is still [dialling its tethers](../operations/COSTS.md#where-the-cost-comes-from) then, which counts too. The DNS queries ask for A records of `web` with a tag, and each miss names another tag. The memory is resident, and is measured ten seconds after the join. Its peak includes all requests.',
  published: { kinds: ['go', 'folkmoot'], repeats: 3 },
  kinds: ['go', 'released', 'folkmoot'],
  figures: {
    '`internal/ui/services`': ms,
    '`health/state/critical`': ms,
    'DNS, a hit': ms,
    'DNS, a miss': ms,
    memory: mb,
    'peak of memory': mb,
  },
  cases: [sizeOf(1_000), sizeOf(10_000)],
  quickCases: [sizeOf(20)],
  async run({ kind, isQuick, case: { nodes } }) {
    if (kind === 'go' && nodes > consulMembersMax) return {};
    const resources = new Resources();
    try {
      const filled = await (kind === 'go'
        ? filledConsul(resources, nodes)
        : filledBuild(resources, kind === 'released' ? kind : 'folkmoot', nodes));
      const { agent } = filled;
      const { pid = 0 } = agent.child.process;
      if (!isQuick) await pause(10_000);
      return {
        memory: memoryOf(pid).residentMb,
        '`health/state/critical`': await readMs(filled, 'health/state/critical', 15),
        'DNS, a hit': await queryMs(agent, () => 'v2', true),
        'DNS, a miss': await queryMs(agent, (count) => `absent-${count}`, false),
        '`internal/ui/services`': await readMs(filled, 'internal/ui/services', 5),
        'peak of memory': peakMemoryMb(pid),
      };
    } finally {
      await resources[Symbol.asyncDispose]();
    }
  },
};

/** Before each request, the check of the first member fails or passes again. */
async function readMs(
  { agent, setStatus }: FilledAgent,
  path: string,
  times: number,
): Promise<number[]> {
  const read = async (what: string): Promise<string> => {
    const response = await fetch(`http://${agent.http}/v1/${what}`);
    if (!response.ok) throw new Error(`${what}: ${await response.text()}`);
    return response.text();
  };
  const isCritical = async (): Promise<boolean> =>
    (await read(`health/node/${crowdName(0)}`)).includes('"critical"');
  const samples: number[] = [];
  while (samples.length < times) {
    const wasCritical = await isCritical();
    await setStatus(0, wasCritical ? 'passing' : 'critical');
    if (!(await until(async () => (await isCritical()) !== wasCritical, 60_000)))
      throw new Error('a change has not arrived');
    samples.push(await cpuMsDuring(agent.child.process.pid ?? 0, () => read(path)));
  }
  return samples;
}

async function queryMs(
  { dns, child }: AskedAgent,
  tagOf: (count: number) => string,
  isFound: boolean,
): Promise<number[]> {
  const socket = createSocket('udp4');
  let count = 0;
  const ask = async (): Promise<void> => {
    for (let left = queriesPerSample; left > 0; left -= 1) {
      const name = `${tagOf((count += 1))}.web.service.consul`;
      const query = encode({ type: 'query', id: count, questions: [{ type: 'A', name }] });
      socket.send(query, Number(dns.split(':').at(-1)), '127.0.0.1');
      const [bytes] = await once(socket, 'message', { signal: AbortSignal.timeout(60_000) });
      const { answers = [] } = decode(bytes as Buffer);
      if (answers.length > 0 !== isFound) throw new Error(`${name} has ${answers.length} records`);
    }
  };
  try {
    const samples: number[] = [];
    while (samples.length < 5)
      samples.push((await cpuMsDuring(child.process.pid ?? 0, ask)) / queriesPerSample);
    return samples;
  } finally {
    socket.close();
  }
}

function sizeOf(nodes: number): Case {
  return { label: `${nodes.toLocaleString('en')} members`, nodes, profile: 'lan' };
}
