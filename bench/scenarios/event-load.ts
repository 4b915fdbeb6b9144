/** A steady stream of user events: what it costs all agents together, and how late the events are. */

import { readFileSync } from 'node:fs';
import { withCluster } from '../agents/cluster.ts';
import type { Cluster } from '../agents/cluster.ts';
import { EventHearers } from '../agents/event-hearers.ts';
import { pause, until } from '../harness/pause.ts';
import type { Case, Samples, Scenario } from '../harness/scenario.ts';
import { median, sum } from '../harness/statistics.ts';
import { cpuMs } from '../harness/usage.ts';

const settleMs = 5_000;
/** After the last event was sent. */
const deadlineMs = 15_000;

export const eventLoad: Scenario = {
  name: 'event-load',
  title: 'User events: the cost of a steady stream',
  about:
    'One member emits events of 64 bytes, and an RPC client at every agent receives them. "CPU" is that of all agents together, in percent of one core. "Delay" is the median time until every member has an event. The run ends 15 s after the last event, and an event that is still missing counts with that time.',
  published: { cases: /100 a second/, figures: /CPU|del/, repeats: 3 },
  kinds: ['go', 'folkmoot'],
  figures: {
    CPU: { unit: '%', better: 'lower' },
    delay: { unit: 'ms', better: 'lower' },
    delivered: { unit: '%', better: 'higher' },
    datagrams: { unit: '1/s', better: 'lower' },
  },
  cases: [streamOf(10, 100, 40), streamOf(30, 20, 40), streamOf(30, 100, 8)],
  quickCases: [streamOf(3, 50, 1)],
  run: (context) =>
    withCluster({ ...context, ...context.case }, async (cluster) => {
      await cluster.knit();
      const hearers = new EventHearers(cluster.watchers);
      await pause(context.isQuick ? 200 : settleMs);
      const samples = await measure(cluster, hearers, context.case);
      hearers.close();
      return samples;
    }),
};

function streamOf(nodes: number, perSecond: number, seconds: number): Case {
  const label = `N = ${nodes}, ${perSecond} a second for ${seconds} s`;
  return { label, profile: 'lan', nodes, perSecond, seconds };
}

async function measure(
  cluster: Cluster,
  hearers: EventHearers,
  { nodes, perSecond = 0, seconds = 0 }: Case,
): Promise<Samples> {
  const usedMs = (): number =>
    sum(cluster.agents.map(({ child }) => cpuMs(child.process.pid ?? 0)));
  const before = { cpuMs: usedMs(), datagrams: datagramsSent(), atMs: performance.now() };
  const sentAtMs: number[] = [];
  while (sentAtMs.length < perSecond * seconds) {
    await pause(before.atMs + (sentAtMs.length * 1_000) / perSecond - performance.now());
    // An event that the agent refuses counts as not delivered.
    hearers.send(cluster.first, sentAtMs.length).catch(() => undefined);
    sentAtMs.push(performance.now());
  }
  const tookMs = performance.now() - before.atMs;
  const costs = {
    CPU: (100 * (usedMs() - before.cpuMs)) / tookMs,
    datagrams: ((datagramsSent() - before.datagrams) * 1_000) / tookMs / nodes,
  };
  const arrivals = (): number => sum(sentAtMs.map((_, number) => hearers.cameAtMs(number).length));
  await until(() => arrivals() === sentAtMs.length * nodes, deadlineMs, 50);
  const endMs = performance.now();
  const delays = sentAtMs.map((at, number) => (hearers.cameAtMs(number)[nodes - 1] ?? endMs) - at);
  return {
    ...costs,
    delay: median(delays),
    delivered: (100 * arrivals()) / sentAtMs.length / nodes,
  };
}

/** The UDP datagrams that this machine has sent so far. */
function datagramsSent(): number {
  const [names = [], values = []] = readFileSync('/proc/net/snmp', 'utf8')
    .split('\n')
    .filter((line) => line.startsWith('Udp:'))
    .map((line) => line.split(' '));
  return Number(values[names.indexOf('OutDatagrams')]);
}
