/** User events as many a second as go: how many are delivered. */

import { withCluster } from '../agents/cluster.ts';
import type { Cluster } from '../agents/cluster.ts';
import { EventHearers } from '../agents/event-hearers.ts';
import { pause, until } from '../harness/pause.ts';
import type { Case, Scenario } from '../harness/scenario.ts';

const settleMs = 5_000;
const ticksPerSecond = 50;
const secondsSent = 5;
/** Of the row before the one that is measured. */
const warmPerSecond = 100;
const measuredFrom = 1_000_000;
/** After the last one was sent. What is not there by then does not count: Go agents may send some for minutes more. */
const deadlineMs = 30_000;
const share = { unit: '%', better: 'higher' } as const;

export const eventRate: Scenario = {
  name: 'event-rate',
  title: 'User events: how many a second',
  about:
    'One member emits events of 64 bytes at a steady rate for 5 s. Before that, it emits 100 events a second as a warm-up. "Refused" is the percentage of events that this member rejected because it was overloaded. "Delivered" is the percentage of the accepted events that reached the members by a deadline. The deadline is 30 s after the last event was emitted. "Last delivery" shows how long events kept arriving at any member after the last event was emitted.',
  kinds: ['go', 'folkmoot', 'mixed'],
  figures: {
    refused: { unit: '%', better: 'lower' },
    delivered: share,
    'last delivery': { unit: 's', better: 'lower', ceiling: deadlineMs / 1_000 },
  },
  cases: [50, 100, 200, 400].map((perSecond) => atRate({ nodes: 30, perSecond })),
  quickCases: [atRate({ nodes: 3, perSecond: 50 })],
  run: (context) =>
    withCluster({ ...context, ...context.case }, async (cluster) => {
      await cluster.knit();
      await pause(context.isQuick ? 200 : settleMs);
      const hearers = new EventHearers(cluster.watchers, context.case.bytes);
      const { perSecond = 0 } = context.case;
      if (!context.isQuick) await sendRow({ from: 0, perSecond: warmPerSecond }, cluster, hearers);
      const samples = await sendRow({ from: measuredFrom, perSecond }, cluster, hearers);
      hearers.close();
      return samples;
    }),
};

/** The largest that Serf takes by default, 512 bytes, but for its name and what is around it. */
const largeBytes = 450;

/** {@link eventRate} by size, of the cluster and of the event. */
export const eventSize: Scenario = {
  ...eventRate,
  name: 'event-size',
  title: 'User events: how many a second, by size',
  about:
    'This benchmark repeats `event-rate` in two variants. The first variant uses a smaller cluster. The second variant uses events that are nearly as large as Serf allows.',
  kinds: ['go', 'folkmoot'],
  cases: [
    ...[100, 400].map((perSecond) => atRate({ nodes: 10, perSecond })),
    ...[50, 100, 200].map((perSecond) => atRate({ nodes: 30, perSecond, bytes: largeBytes })),
  ],
  quickCases: [atRate({ nodes: 3, perSecond: 50, bytes: largeBytes })],
};

function atRate(how: Required<Pick<Case, 'nodes' | 'perSecond'>> & Pick<Case, 'bytes'>): Case {
  const size = how.bytes === undefined ? '' : `, ${how.bytes} bytes`;
  const label = `N = ${how.nodes}, lan${size}, ${how.perSecond} a second`;
  return { label, profile: 'lan', ...how };
}

interface Row {
  /** Number of its first event. */
  readonly from: number;
  readonly perSecond: number;
}

async function sendRow({ from, perSecond }: Row, cluster: Cluster, hearers: EventHearers) {
  const count = perSecond * secondsSent;
  const startedAtMs = performance.now();
  const answers: Promise<boolean>[] = [];
  while (answers.length < count) {
    const dueCount = Math.min(count, ((performance.now() - startedAtMs) / 1_000) * perSecond);
    while (answers.length < dueCount) {
      answers.push(hearers.send(cluster.first, from + answers.length).then(isTrue, isFalse));
    }
    await pause(1_000 / ticksPerSecond);
  }
  const sentAtMs = performance.now();
  const taken = (await Promise.all(answers)).filter(Boolean).length;
  const wanted = taken * cluster.watchers.length;
  const cameAtMs = (): number[] => answers.flatMap((_, number) => hearers.cameAtMs(from + number));
  const leftMs = deadlineMs - (performance.now() - sentAtMs);
  await until(() => cameAtMs().length >= wanted, leftMs, 50);
  const came = cameAtMs();
  return {
    refused: 100 * (1 - taken / count),
    delivered: (100 * came.length) / wanted,
    'last delivery': came.reduce((last, atMs) => Math.max(last, atMs - sentAtMs), 0) / 1_000,
  };
}

const isTrue = (): boolean => true;
const isFalse = (): boolean => false;
