/** A machine vanishes while it gets requests; then a process dies just after its join. */

import { askAll, clients, now, withFleet } from '../clients/vanished-machine/fleet.ts';
import type { Call, Failure, Fleet, FleetProcess } from '../clients/vanished-machine/fleet.ts';
import { pause, until } from '../harness/pause.ts';
import type { Figure, Samples, Scenario } from '../harness/scenario.ts';

/** The "young process" is killed this long after it has joined. */
const youngMs = 50;
const deadlineMs = 40_000;
/** A cold instance can look slow, and the balancer then avoids it until its probe after 5 s. */
const warmUpMs = 6_000;

const time = { unit: 'ms', better: 'lower' } as const;
const figures: Record<string, Figure> = {};
for (const client of clients) {
  figures[`${client}: still gets requests for`] = time;
  figures[`${client}: longest GET`] = time;
  figures[`${client}: GETs lost`] = { unit: '', better: 'lower' };
}
figures['lost GETs whose answer had begun'] = { unit: '', better: 'lower' };
figures['machine known as failed'] = time;
figures['young process known as failed'] = time;

const only = { label: '5 instances, lan', nodes: 5, profile: 'lan' } as const;

export const vanish: Scenario = {
  name: 'vanish',
  title: 'Clients: a machine vanishes',
  about:
    'Three callers each send 200 requests ("GETs") a second to five instances, and the gRPC caller has a `retryPolicy`. Once all three use it, one instance is stopped and disconnected, so it sends neither an answer nor a TCP reset. "Known as failed" is the time until all three callers have reported the member.',
  published: { figures: /still|GETs lost|machine|begun/, repeats: 5 },
  kinds: ['folkmoot'],
  figures,
  cases: [only],
  quickCases: [only],
  run: () =>
    withFleet('folkmoot', async (fleet) => ({
      ...(await vanishMachine(fleet)),
      'young process known as failed': await killYoung(fleet),
    })),
};

async function vanishMachine({ network, servers, callers }: Fleet): Promise<Samples> {
  const victim = servers.at(-1) as FleetProcess;
  await askAll(callers, 'keepSending', { methods: ['GET'], everyMs: 5 });
  // The random part keeps the moment independent of the rhythm of the probes.
  await pause(warmUpMs + Math.random() * 1_000);
  const isInUse = async (): Promise<boolean> =>
    (await askAll<number>(callers, 'lastSentTo', victim.host.ip)).every((at) => at > now() - 200);
  if (!(await until(isInUse, deadlineMs, 100))) throw new Error('a caller avoids the instance');
  victim.child.signal('SIGSTOP');
  const goneAt = now();
  await network.setLinks([victim.host], 'down');
  const samples: Record<string, number> = {
    'machine known as failed': (await failedAt(callers, victim)) - goneAt,
  };
  const outcomes = await askAll<Call[]>(callers, 'finish');
  const lastSentAt = await askAll<number>(callers, 'lastSentTo', victim.host.ip);
  for (const [index, all] of outcomes.entries()) {
    const calls = all.filter(({ sentAt, tookMs }) => sentAt + tookMs > goneAt);
    const client = clients[index];
    samples[`${client}: still gets requests for`] = (lastSentAt[index] ?? NaN) - goneAt;
    samples[`${client}: longest GET`] = Math.max(...calls.map(({ tookMs }) => tookMs));
    samples[`${client}: GETs lost`] = calls.filter(({ error }) => error !== undefined).length;
  }
  samples['lost GETs whose answer had begun'] = outcomes
    .flat()
    .filter(({ error, hasBegun }) => error !== undefined && hasBegun).length;
  return samples;
}

async function killYoung(fleet: Fleet): Promise<number> {
  const young = await fleet.startMember();
  await young.ask('dieYoung', youngMs);
  await young.child.ended;
  const diedAt = Number(/dies at ([\d.]+)/.exec(young.child.text())?.[1]);
  return (await failedAt(fleet.callers, young)) - diedAt;
}

/** Waits until all observers have reported the failure, and returns the time of the last report. */
async function failedAt(
  observers: readonly FleetProcess[],
  { host }: FleetProcess,
): Promise<number> {
  let last = Infinity;
  const isKnown = async (): Promise<boolean> => {
    const reports = await askAll<Failure[]>(observers, 'failed');
    last = Math.max(
      ...reports.map((failures) => failures.find(({ name }) => name === host.ip)?.at ?? Infinity),
    );
    return last < Infinity;
  };
  if (!(await until(isKnown, deadlineMs, 100))) throw new Error(`${host.ip} never failed`);
  return last;
}
