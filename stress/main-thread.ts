/**
 * Processes with a Folkmoot node in them, among Go agents, whose main thread does nothing but compute, make
 * garbage or dump its heap; and one that is stopped as a whole, again and again, for less time than a suspicion
 * lasts. Who of the others suspects them, and who says that they have failed?
 */

import { pause } from '../bench/harness/pause.ts';
import { Resources } from '../test/support/processes/resources.ts';
import { startGoAgent } from '../test/support/agents/go-agent.ts';
import type { GoAgent } from '../test/support/agents/go-agent.ts';
import { startHostedNode } from '../test/support/nodes/folkmoot-host.ts';
import type { BusyWork, HostedNode } from '../test/support/nodes/folkmoot-host.ts';
import { newestPeer } from '../test/support/machine/peer-records.ts';
import { stressScenario, tableLines } from './support/scenario.ts';
import type { Report } from './support/scenario.ts';

type Trouble = BusyWork | 'stopped';

const troubles: readonly Trouble[] = ['loop', 'garbage', 'heap snapshot', 'stopped'];
const agentsOfGo = 3;
/** Shorter than the shortest suspicion in the lan profile, and long enough for one to begin. */
const stoppedMs = 2_500;
const runningMs = 1_000;

interface Doubts {
  readonly trouble: Trouble;
  readonly suspected: number;
  readonly failed: number;
}

export default stressScenario({
  about: 'main threads that compute, collect garbage or dump their heap: who is suspected?',
  options: { seconds: 60 },
  async run({ seconds }) {
    const resources = new Resources();
    try {
      return { ...(await trouble(resources, seconds * 1_000)), ran: seconds };
    } finally {
      await resources[Symbol.asyncDispose]();
    }
  },
});

async function trouble(resources: Resources, forMs: number): Promise<Report> {
  const peer = newestPeer();
  if (peer === undefined) throw new Error('There is no Go agent: npm run setup says why.');
  const profile = 'lan';
  const agents: GoAgent[] = [];
  for (let place = 0; place < agentsOfGo; place += 1) {
    const join = agents.map(({ address }) => address);
    agents.push(resources.add(await startGoAgent({ peer, profile, name: `go-${place}`, join })));
  }
  const [first] = agents;
  const watcher = resources.add(await startHostedNode({ name: 'watcher', profile }));
  await watcher.join(first?.address ?? '');
  const results: Doubts[] = [];
  for (const [place, kind] of troubles.entries()) {
    const subject = resources.add(await startHostedNode({ name: `subject-${place}`, profile }));
    await subject.join(first?.address ?? '');
    await (kind === 'stopped' ? stopAndGo(subject, forMs) : subject.host.keepBusy(kind, forMs));
    results.push({ trouble: kind, ...(await doubtsOf(subject.name, agents, watcher)) });
    await subject.leave();
  }
  const bad = results.filter(
    ({ trouble: kind, suspected, failed }) => failed > 0 || (kind !== 'stopped' && suspected > 0),
  );
  return {
    ok: bad.length === 0,
    lines: [
      ...tableLines(
        ['main thread', 'for', 'suspicions', 'failures told'],
        results.map((result) => [
          result.trouble,
          `${forMs / 1_000} s`,
          result.suspected,
          result.failed,
        ]),
      ),
      ...bad.map((result) => `BAD ${result.trouble}: ${result.suspected} ${result.failed}`),
    ],
  };
}

async function stopAndGo({ host }: HostedNode, forMs: number): Promise<void> {
  const endMs = performance.now() + forMs;
  while (performance.now() < endMs) {
    host.signal('SIGSTOP');
    await pause(stoppedMs);
    host.signal('SIGCONT');
    await pause(runningMs);
  }
}

async function doubtsOf(
  name: string,
  agents: readonly GoAgent[],
  watcher: HostedNode,
): Promise<{ readonly suspected: number; readonly failed: number }> {
  const logs = agents.map(({ log }) => log);
  const times = (text: string): number =>
    logs.reduce((sum, log) => sum + log.split(text).length - 1, 0);
  const [suspicions, events] = [await watcher.suspicions(), await watcher.events()];
  const count = (all: readonly string[], event: string): number =>
    all.filter((one) => one === event).length;
  return {
    suspected: times(`Suspect ${name} has failed`) + count(suspicions, `member-suspect ${name}`),
    failed: times(`EventMemberFailed: ${name} `) + count(events, `member-failed ${name}`),
  };
}
