/** How soon a change reaches a waiting client at every agent while other services keep changing, beside Consul. */

import { readFileSync } from 'node:fs';
import { Resources } from '../../test/support/processes/resources.ts';
import { startAgentFleet } from '../consul/agent-fleet.ts';
import type { FleetAgent } from '../consul/agent-fleet.ts';
import { pause } from '../harness/pause.ts';
import type { Case, Samples, Scenario } from '../harness/scenario.ts';
import { percentile, sum } from '../harness/statistics.ts';
import { cpuMs } from '../harness/usage.ts';

const meta = {
  version: '1.42.0',
  commit: 'c'.repeat(40),
  image: 'i'.repeat(90),
  pod: 'p'.repeat(40),
};
/** The approximate size of a record with that metadata. */
const recordBytes = 250;
/** No multiple of the interval of the other changes, so that the two meet in every phase. */
const watchedEveryMs = 483;
const delay = { unit: 'ms', better: 'lower' } as const;
const cpu = { unit: '%', better: 'lower' } as const;
const connections = { unit: 'per agent and second', better: 'lower' } as const;

export const changes: Scenario = {
  name: 'changes',
  title: 'Services: a changing fleet, beside Consul',
  about:
    'Here the Go agents are one Consul server in memory and nine Consul clients. Services with records of about 250 bytes are registered again and again over HTTP, at all agents in turn. Meanwhile, one more service changes 40 times. The delay is the time from its registration until a blocking query at every agent has returned it. "Cold" begins 5 s after the first change, and "warm" 75 s after it. The CPU time is the mean of the agents, in percent of one core.',
  published: { cases: /N = 10, 20 a second/, figures: /p50|slowest|CPU/, repeats: 3 },
  kinds: ['go', 'folkmoot'],
  figures: {
    'cold, p50': delay,
    'cold, slowest': delay,
    'cold, CPU': cpu,
    'cold, connections': connections,
    'warm, p50': delay,
    'warm, slowest': delay,
    'warm, CPU': cpu,
    'warm, connections': connections,
  },
  cases: [
    { label: 'N = 10, 1 a second', nodes: 10, profile: 'lan', perSecond: 1 },
    { label: 'N = 10, 20 a second', nodes: 10, profile: 'lan', perSecond: 20 },
    // Two of these records do not fit into one packet.
    {
      label: 'N = 20, 20 a second, four services of 600 bytes each',
      nodes: 20,
      profile: 'lan',
      perSecond: 20,
      services: 80,
      bytes: 600,
    },
  ],
  quickCases: [{ label: 'N = 2, 20 a second', nodes: 2, profile: 'lan', perSecond: 20 }],
  async run({ kind, isQuick, case: load }) {
    const resources = new Resources();
    const done = new AbortController();
    try {
      const agents = await startAgentFleet(
        kind === 'go' ? 'go' : 'folkmoot',
        load.nodes,
        resources,
      );
      const scale = isQuick ? 0.02 : 1;
      const measureBoth = async (): Promise<Samples> => {
        const warmAt = performance.now() + scale * 75_000;
        await pause(scale * 5_000);
        const cold = await measure(agents, 'cold', scale * 40);
        await pause(warmAt - performance.now());
        return { ...cold, ...(await measure(agents, 'warm', scale * 40)) };
      };
      const [samples] = await Promise.all([
        measureBoth().finally(() => done.abort()),
        keepChanging(agents, load, done.signal),
      ]);
      return samples;
    } finally {
      await resources[Symbol.asyncDispose]();
    }
  },
};

/** Each agent has its own loop, so that a slow answer does not lower the rate. */
async function keepChanging(
  agents: readonly FleetAgent[],
  { perSecond = 1, services = 97, bytes = recordBytes }: Case,
  signal: AbortSignal,
): Promise<void> {
  const startedAt = performance.now();
  await Promise.all(
    agents.map(async (agent, first) => {
      for (let serial = first; !signal.aborted; serial += agents.length) {
        await pause(startedAt + (serial * 1_000) / perSecond - performance.now());
        await register(
          agent,
          `other-${serial % services}`,
          `${serial}`.padEnd(bytes - recordBytes, '.'),
        );
      }
    }),
  );
}

async function measure(
  agents: readonly FleetAgent[],
  phase: string,
  count: number,
): Promise<Samples> {
  const usedMs = (): number => sum(agents.map(({ pid }) => cpuMs(pid))) / agents.length;
  const [startedAt, usedBeforeMs] = [performance.now(), usedMs()];
  const openedBefore = connectionsOpened();
  const clients = agents.map(({ url }) => ({ url, index: '0' }));
  const delays: number[] = [];
  for (let change = 1; delays.length < count; change += 1) {
    const serial = `${phase}-${change}`;
    const send = async (): Promise<number> => {
      // The clients need some time to begin their queries.
      await pause(Math.max(100, startedAt + change * watchedEveryMs - performance.now()));
      const sentAt = performance.now();
      await register(agents.at(-1) as FleetAgent, 'watched', serial);
      return sentAt;
    };
    const [sentAt, ...seenAt] = await Promise.all([
      send(),
      ...clients.map((client) => waitFor(client, serial)),
    ]);
    delays.push(Math.max(...seenAt) - sentAt);
  }
  return {
    [`${phase}, p50`]: percentile(delays, 0.5),
    [`${phase}, slowest`]: Math.max(...delays),
    [`${phase}, CPU`]: (100 * (usedMs() - usedBeforeMs)) / (performance.now() - startedAt),
    [`${phase}, connections`]:
      (1_000 * (connectionsOpened() - openedBefore)) /
      agents.length /
      (performance.now() - startedAt),
  };
}

/** Linux's `ActiveOpens`: the TCP connections that this machine has opened. The HTTP clients keep theirs open. */
function connectionsOpened(): number {
  return Number(/^Tcp: (?:-?\d+ ){4}(\d+)/m.exec(readFileSync('/proc/net/snmp', 'utf8'))?.[1]);
}

/** Resolves to the time at which the client has seen the change. */
async function waitFor(
  client: { readonly url: string; index: string },
  serial: string,
): Promise<number> {
  const signal = AbortSignal.timeout(30_000);
  for (;;) {
    const response = await fetch(`${client.url}health/service/watched?index=${client.index}`, {
      signal,
    });
    client.index = response.headers.get('x-consul-index') ?? '0';
    if ((await response.text()).includes(`"${serial}"`)) return performance.now();
  }
}

async function register({ url }: FleetAgent, name: string, serial: string): Promise<void> {
  const body = JSON.stringify({ Name: name, Port: 80, Meta: { ...meta, serial } });
  const response = await fetch(`${url}agent/service/register`, { method: 'PUT', body });
  const text = await response.text();
  if (!response.ok) throw new Error(text);
}
