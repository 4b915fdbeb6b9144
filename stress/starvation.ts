/**
 * Some members of a cluster get the processor in bursts only, all of them at once: what Lifeguard calls
 * anomalies (Dadgar, Phillips, Currey: "Lifeguard: Local Health Awareness for More Accurate Failure
 * Detection", section V). Nobody dies, so every failure that anybody tells of is false. The same is done to
 * Go agents and to Folkmoot.
 */

import { withCluster } from '../bench/agents/cluster.ts';
import type { Cluster } from '../bench/agents/cluster.ts';
import type { AgentKind, Agent } from '../bench/agents/agent.ts';
import { pause, until } from '../bench/harness/pause.ts';
import { newestPeer } from '../test/support/machine/peer-records.ts';
import { watchFailures } from './support/false-failures.ts';
import { runFirst } from './support/priority.ts';
import { Dice } from '../test/support/runner/dice.ts';
import { stressScenario, tableLines } from './support/scenario.ts';

interface Rhythm {
  readonly stoppedMs: number;
  readonly runningMs: number;
}

interface FalseFailures {
  readonly kind: AgentKind;
  readonly rhythm: Rhythm;
  /** Told by members that nothing is done to, of others like them. */
  readonly healthyByHealthy: number;
  readonly healthyByStressed: number;
  readonly stressedByHealthy: number;
  /** Until all saw all alive again; `undefined`: they did not. */
  readonly wholeAfterMs: number | undefined;
}

const settleMs = 5_000;
const wholeDeadlineMs = 120_000;

export default stressScenario({
  about:
    'some members get the processor in bursts only: who is falsely failed, with Go and with Folkmoot?',
  options: {
    nodes: 20,
    stressed: 5,
    seconds: 60,
    /** `stopped/running` in milliseconds, several with commas. */
    rhythms: '195/5,2000/250,4000/250,16000/1000',
    kinds: 'go,folkmoot',
    seed: 1,
  },
  async run({ nodes, stressed, seconds, rhythms, kinds, seed }) {
    const results: FalseFailures[] = [];
    for (const rhythm of rhythms.split(',').map(rhythmOf)) {
      for (const kind of kinds.split(',') as AgentKind[]) {
        const result = await starve({ kind, nodes, stressed, seconds, rhythm, seed });
        console.log(JSON.stringify(result));
        results.push(result);
      }
    }
    return {
      ok: faults(results).length === 0,
      ran: results.length * stressed * seconds,
      lines: [...table(results), ...faults(results)],
    };
  },
});

interface Starvation {
  readonly kind: AgentKind;
  readonly nodes: number;
  readonly stressed: number;
  readonly seconds: number;
  readonly rhythm: Rhythm;
  readonly seed: number;
}

async function starve({ kind, nodes, stressed, seconds, rhythm, seed }: Starvation) {
  const peer = newestPeer();
  if (peer === undefined) throw new Error('There is no Go agent: npm run setup says why.');
  return withCluster({ kind, nodes, profile: 'lan', peer }, async (cluster) => {
    await cluster.knit();
    runFirst(cluster.agents);
    await pause(settleMs);
    const victims = new Set(new Dice(seed).some(cluster.agents, stressed));
    const failures = watchFailures(cluster.agents);
    await burst([...victims], rhythm, seconds * 1_000);
    const wholeAfterMs = await whole(cluster);
    const count = { healthyByHealthy: 0, healthyByStressed: 0, stressedByHealthy: 0 };
    const victimNames = new Set([...victims].map(({ name }) => name));
    for (const { by, of } of failures()) {
      const isVictim = victimNames.has(of);
      if (!victims.has(by)) count[isVictim ? 'stressedByHealthy' : 'healthyByHealthy'] += 1;
      else if (!isVictim) count.healthyByStressed += 1;
    }
    return { kind, rhythm, ...count, wholeAfterMs };
  });
}

/** Stops and continues them together, until the time is over; then they run. */
async function burst(victims: readonly Agent[], rhythm: Rhythm, forMs: number): Promise<void> {
  const endMs = performance.now() + forMs;
  while (performance.now() < endMs) {
    for (const { child } of victims) child.signal('SIGSTOP');
    await pause(rhythm.stoppedMs);
    for (const { child } of victims) child.signal('SIGCONT');
    await pause(rhythm.runningMs);
  }
}

async function whole(cluster: Cluster): Promise<number | undefined> {
  const startedAt = performance.now();
  const isWhole = await until(() => cluster.allList(cluster.agents.length), wholeDeadlineMs, 100);
  return isWhole ? Math.round(performance.now() - startedAt) : undefined;
}

function rhythmOf(text: string): Rhythm {
  const [stoppedMs, runningMs] = text.split('/').map(Number);
  if (!stoppedMs || !runningMs) throw new Error(`--rhythms ${text}: write 2000/250, for example.`);
  return { stoppedMs, runningMs };
}

function table(results: readonly FalseFailures[]): readonly string[] {
  const head = [
    'stopped / running',
    'agents',
    'healthy failed, at healthy',
    'healthy failed, at stressed',
    'stressed failed, at healthy',
    'whole again after',
  ];
  const rows = results.map((result) => [
    textOf(result.rhythm),
    result.kind,
    result.healthyByHealthy,
    result.healthyByStressed,
    result.stressedByHealthy,
    result.wholeAfterMs === undefined ? 'never' : `${result.wholeAfterMs} ms`,
  ]);
  return tableLines(head, rows);
}

/** Checks the promise. How often the stressed members fail varies by chance, so the table only shows it beside Serf. */
function faults(results: readonly FalseFailures[]): readonly string[] {
  return results.flatMap((result) => {
    if (result.kind !== 'folkmoot') return [];
    const said: string[] = [];
    if (result.healthyByHealthy > 0) said.push('a healthy member failed for healthy ones');
    if (result.healthyByStressed > 0) said.push('a healthy member failed for stressed ones');
    if (result.wholeAfterMs === undefined) said.push('not whole again');
    return said.map((text) => `BAD ${textOf(result.rhythm)}: ${text}`);
  });
}

function textOf({ stoppedMs, runningMs }: Rhythm): string {
  return `${stoppedMs} / ${runningMs} ms`;
}
