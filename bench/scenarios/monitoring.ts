/** What a scrape of the metrics and `folkmoot instances -history` cost an agent in a large fleet. */

import { connectRpc } from '../../src/ports/rpc/index.ts';
import { Resources } from '../../test/support/processes/resources.ts';
import type { AskedAgent } from '../consul/asked-agent.ts';
import { pause, until } from '../harness/pause.ts';
import type { Samples, Scenario } from '../harness/scenario.ts';
import { cpuMsDuring, threadCpuMs } from '../harness/usage.ts';
import { filledBuild } from '../large-fleet/filled-agent.ts';
import { crowdName } from '../rpc/crowd.ts';

const ms = { unit: 'ms', better: 'lower' } as const;
const requests = 7;

export const monitoring: Scenario = {
  name: 'monitoring',
  title: 'Monitoring a large fleet',
  about:
    'One agent knows many simulated members with ten services each. All instances of `web` have turned critical and recovered, so the history holds nothing but their events, which `instances -history web` reads. The figures are the CPU time of one request, and one more check changes before each request. The main thread answers it. The figures for all threads include the gossip and the tethers that the engine serves meanwhile.',
  kinds: ['released', 'folkmoot'],
  figures: {
    'a scrape, main thread': ms,
    'a scrape, all threads': ms,
    'the history, main thread': ms,
    'the history, all threads': ms,
  },
  cases: [{ label: '5,000 members', nodes: 5_000, profile: 'lan' }],
  quickCases: [{ label: '20 members', nodes: 20, profile: 'lan' }],
  async run({ kind, isQuick, case: { nodes } }) {
    await using resources = new Resources();
    const build = kind === 'released' ? kind : 'folkmoot';
    const { agent, fleet } = await filledBuild(resources, build, nodes);
    for (const status of ['critical', 'passing'] as const) {
      await fleet.setAllStatuses(status);
      await whenShown(agent, nodes - 1, status === 'critical');
    }
    if (!isQuick) await pause(10_000);
    await using client = await connectRpc({ address: agent.rpc });
    const { pid = 0 } = agent.child.process;
    let isCritical = false;
    const costsOf = async (name: string, request: () => Promise<unknown>): Promise<Samples> => {
      const main: number[] = [];
      const all: number[] = [];
      while (all.length < requests) {
        isCritical = !isCritical;
        await fleet.setStatus(0, isCritical ? 'critical' : 'passing');
        await whenShown(agent, 0, isCritical);
        const mainBefore = threadCpuMs(pid);
        all.push(await cpuMsDuring(pid, request));
        main.push(threadCpuMs(pid) - mainBefore);
      }
      return { [`${name}, main thread`]: main, [`${name}, all threads`]: all };
    };
    return {
      ...(await costsOf('a scrape', () => read(agent, 'metrics'))),
      ...(await costsOf('the history', () => client.ask('folkmoot-history', { service: 'web' }))),
    };
  },
};

async function read({ http }: AskedAgent, path: string): Promise<string> {
  const response = await fetch(`http://${http}/${path}`);
  const text = await response.text();
  if (!response.ok) throw new Error(`${path}: ${text}`);
  return text;
}

async function whenShown(agent: AskedAgent, member: number, isCritical: boolean): Promise<void> {
  const isShown = async (): Promise<boolean> =>
    (await read(agent, `v1/health/node/${crowdName(member)}`)).includes('"critical"') ===
    isCritical;
  if (!(await until(isShown, 60_000, 50))) throw new Error('a change has not arrived');
}
