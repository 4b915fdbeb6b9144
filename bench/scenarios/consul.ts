/** How fast an agent answers HTTP and DNS, beside Consul's own. */

import { fileURLToPath } from 'node:url';
import { Child } from '../../test/support/processes/child.ts';
import { Resources } from '../../test/support/processes/resources.ts';
import { serverProgram } from '../../test/support/machine/peer-records.ts';
import { UdpPinger } from '../../test/support/network/udp-pinger.ts';
import { nodeName, service, startAskedAgent } from '../consul/asked-agent.ts';
import type { AskedAgent } from '../consul/asked-agent.ts';
import { changeDelays } from '../consul/change-delays.ts';
import type { Load } from '../consul/load.ts';
import { startCrowd } from '../rpc/crowd.ts';
import type { Case, Samples, Scenario } from '../harness/scenario.ts';
import { cpuMs } from '../harness/usage.ts';

const program = fileURLToPath(new URL('../consul/load-process.mjs', import.meta.url));
const clients = 16;
const normalTimes = { durationMs: 2_000, warmUpMs: 1_000 };
const quickTimes = { durationMs: 200, warmUpMs: 100 };
const rate = { unit: '1/s', better: 'higher' } as const;
const cpu = { unit: 'µs', better: 'lower' } as const;
const consul = serverProgram('consul');

export const consulPorts: Scenario = {
  name: 'consul',
  title: "Consul's HTTP and DNS",
  about:
    'Here the Go agent is `consul agent -dev`. Sixteen clients ask for `health/service?passing` over HTTP, and then for SRV records over UDP, each for 2 s after a warm-up. "Change at a waiting client" is the time from a new status of a check to the answer of a blocking query at the same agent.',
  kinds: ['go', 'folkmoot'],
  // During the load, the gossip port is pinged, and the agent probes five members. A probe is late if it gets no ack in time.
  figures: {
    HTTP: rate,
    'HTTP, CPU time': cpu,
    DNS: rate,
    'DNS, CPU time': cpu,
    'change at a waiting client': { unit: 'ms', better: 'lower' },
    'answer to a ping meanwhile, p99': { unit: 'ms', better: 'lower' },
    'probes late': { unit: '', better: 'lower' },
  },
  cases: [sizeOf(10), sizeOf(1_000)],
  quickCases: [sizeOf(3)],
  async run({ kind, isQuick, case: { nodes: instances } }) {
    if ('reason' in consul) throw new Error(`there is no Consul: ${consul.reason}`);
    const resources = new Resources();
    try {
      const agent = resources.add(
        await startAskedAgent(kind === 'go' ? 'go' : 'folkmoot', instances),
      );
      // Consul takes members of its own kind only.
      if (kind === 'folkmoot') await resources.add(await startCrowd(5)).join(agent.gossip);
      const delays = await changeDelays(agent.http, isQuick ? 2 : 100);
      const port = Number(agent.gossip.split(':').at(-1));
      const pinger = resources.add(new UdpPinger({ name: nodeName, port }));
      const times = isQuick ? quickTimes : normalTimes;
      const path = `/v1/health/service/${service}?passing`;
      const http = await ask(agent, { ...times, protocol: 'http', question: path });
      const name = `${service}.service.consul`;
      const dns = await ask(agent, { ...times, protocol: 'dns', question: name });
      const { p99 } = await pinger.report();
      return {
        HTTP: http.perSecond,
        'HTTP, CPU time': http.cpuUs,
        DNS: dns.perSecond,
        'DNS, CPU time': dns.cpuUs,
        'change at a waiting client': delays,
        'answer to a ping meanwhile, p99': p99,
        ...(kind === 'folkmoot' && { 'probes late': await lateProbes(agent) }),
      } satisfies Samples;
    } finally {
      await resources[Symbol.asyncDispose]();
    }
  },
};

async function ask(
  agent: AskedAgent,
  load: Omit<Load, 'address' | 'clients'>,
): Promise<{ readonly perSecond: number; readonly cpuUs: number }> {
  const pid = agent.child.process.pid ?? 0;
  const whole: Load = { ...load, address: agent[load.protocol], clients };
  const client = new Child({ command: process.execPath, args: [program, JSON.stringify(whole)] });
  const beforeMs = cpuMs(pid);
  await client.ended;
  const usedMs = cpuMs(pid) - beforeMs;
  const line = client.lines.at(-1) ?? '';
  if (!line.startsWith('{')) throw new Error(`the clients broke off: ${client.text()}`);
  const { perSecond, answers } = JSON.parse(line) as {
    readonly perSecond: number;
    readonly answers: number;
  };
  return { perSecond, cpuUs: (usedMs * 1_000) / answers };
}

async function lateProbes({ http }: AskedAgent): Promise<number> {
  const text = await (await fetch(`http://${http}/metrics`)).text();
  const valueOf = (name: string): number =>
    Number(new RegExp(`^${name} (.*)$`, 'm').exec(text)?.[1] ?? Number.NaN);
  if (!(valueOf('folkmoot_probes_total') > 0)) throw new Error('there was no probe');
  return valueOf('folkmoot_probes_failed_total');
}

function sizeOf(instances: number): Case {
  const label = `${instances.toLocaleString('en')} instances`;
  return { label, nodes: instances, profile: 'lan' };
}
