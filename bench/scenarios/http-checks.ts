/** What one run of an HTTP check costs an agent, beside Consul. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { startBuild, startConsul, whenAnswering } from '../consul/asked-agent.ts';
import type { AskedAgent } from '../consul/asked-agent.ts';
import { pause } from '../harness/pause.ts';
import type { Case, Scenario } from '../harness/scenario.ts';
import { cpuMs } from '../harness/usage.ts';

const settleMs = 4_000;
const sampleMs = 5_000;

export const httpChecks: Scenario = {
  name: 'http-checks',
  title: 'HTTP checks, beside Consul',
  about:
    'An agent has services with one HTTP check each, which runs once a second. The figure is the CPU time of all threads, divided by the number of runs. It includes what the agent needs at rest, and is sampled three times from four seconds after the last registration. Here the Go agent is `consul agent -dev`. All kinds run at the same time.',
  published: { kinds: ['go', 'folkmoot'], repeats: 3 },
  kinds: ['go', 'released', 'folkmoot'],
  isConcurrent: true,
  figures: { 'CPU time of a run': { unit: 'ms', better: 'lower' } },
  cases: [sizeOf(20), sizeOf(200)],
  quickCases: [sizeOf(2)],
  async run({ kind, isQuick, case: { nodes: count } }) {
    let runs = 0;
    await using target = createServer((_, response) => {
      runs += 1;
      response.end('ok');
    });
    await once(target.listen(0, '127.0.0.1'), 'listening');
    await using agent = await (kind === 'go'
      ? startConsul()
      : startBuild(kind === 'released' ? kind : 'folkmoot'));
    await register(agent, count, `http://127.0.0.1:${(target.address() as AddressInfo).port}/`);
    if (!isQuick) await pause(settleMs);
    const { pid = 0 } = agent.child.process;
    const samples: number[] = [];
    while (samples.length < (isQuick ? 1 : 3)) {
      const before = { runs, cpuMs: cpuMs(pid) };
      await pause(sampleMs);
      if (runs === before.runs) throw new Error('no check has run');
      samples.push((cpuMs(pid) - before.cpuMs) / (runs - before.runs));
    }
    return { 'CPU time of a run': samples };
  },
};

async function register(agent: AskedAgent, count: number, url: string): Promise<void> {
  await whenAnswering(agent);
  for (let index = 0; index < count; index += 1) {
    const body = JSON.stringify({ Name: `service-${index}`, Check: { HTTP: url, Interval: '1s' } });
    const path = `http://${agent.http}/v1/agent/service/register`;
    const response = await fetch(path, { method: 'PUT', body });
    if (!response.ok) throw new Error(await response.text());
  }
}

function sizeOf(checks: number): Case {
  return { label: `${checks} checks`, nodes: checks, profile: 'lan' };
}
