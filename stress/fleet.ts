/**
 * examples/replicated-log.mjs as the Deployment of packaging/kubernetes, under Kubernetes's real controllers. All pods
 * start at once, are replaced twice at new addresses, and are scaled down and up again, while a caller reads and writes.
 * No request may fail, and in the end every pod has every record exactly once.
 */

import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { setPriority } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { percentile } from '../bench/harness/statistics.ts';
import { Child } from '../test/support/processes/child.ts';
import { Cluster, manifests } from '../test/support/kubernetes/cluster.ts';
import { missingForKubernetes, namespace } from '../test/support/kubernetes/control-plane.ts';
import type { Pod } from '../test/support/kubernetes/pod.ts';
import { waitFor } from '../test/support/results/wait-for.ts';
import { runFirst } from './support/priority.ts';
import { stressScenario, tableLines } from './support/scenario.ts';

const formedMsMax = 3_000;
const replacements = 2;
const podsMin = 3;
/** The niceness of everything but the pods that start, which get a ninth of the share. */
const servingNice = -10;
const gossipPort = 7_946;
const httpPort = 8_080;
/** How long the last records may take to reach every pod. */
const replicationDeadlineMs = 30_000;

/** By source, what is changed in the pod of deployment.yaml. */
const sources: Readonly<Record<string, (pod: PodTemplate) => void>> = {
  dns: () => undefined,
  api: (pod) => {
    pod.automountServiceAccountToken = true;
    withoutSeeds(pod);
    const value = 'provider=k8s label_selector="folkmoot-cluster=main"';
    pod.containers[0].env.push({ name: 'SEEDS', value });
  },
};

function withoutSeeds({ containers: [container] }: PodTemplate): void {
  container.env = container.env.filter(({ name }) => name !== 'SEEDS');
}

interface PodTemplate {
  automountServiceAccountToken: boolean;
  containers: [{ env: { name: string; value?: string }[] }];
}

/** What the caller reports. */
interface Calls {
  readonly sent: number;
  /** The records whose POST was acknowledged. */
  readonly written: readonly string[];
  readonly failures: readonly string[];
  readonly latenciesMs: readonly number[];
}

interface Plan {
  readonly size: number;
  /** Requests a second. */
  readonly rate: number;
  /** One of so many requests is a POST. */
  readonly postEvery: number;
  /** Pods that a rollout replaces at a time. */
  readonly surge: number;
}

interface Formation {
  readonly sinceNodeMs: number;
  readonly sinceSpawnMs: number;
}

interface Outcome {
  readonly formation: Formation;
  readonly row: readonly (string | number)[];
  readonly faults: readonly string[];
}

export default stressScenario({
  about:
    'a replicated log on Kubernetes is started, replaced and scaled under load: is anything lost?',
  options: { pods: 20, rate: 200, postEvery: 2, surge: 2, seeds: 'dns,api' },
  async run({ pods, seeds, ...load }) {
    if (missingForKubernetes.length > 0) {
      const missing = missingForKubernetes.join(', ');
      return {
        ok: false,
        ran: 0,
        lines: [`This needs ${missing}: npm run setup says how to get them.`],
      };
    }
    // The control plane and the pods inherit it.
    if (process.getuid?.() === 0) setPriority(servingNice);
    const floor = await timeToStartAlone({ size: pods, ...load });
    const outcomes: Outcome[] = [];
    for (const source of seeds.split(',')) {
      // An address for the caller, and a new one for each pod that is ever started.
      const cluster = await Cluster.start(1 + pods * (2 + replacements));
      try {
        outcomes.push(await runFleet(cluster, source, { size: pods, ...load }));
      } finally {
        await cluster[Symbol.asyncDispose]();
      }
    }
    const isGoalInReach = floor.sinceSpawnMs <= formedMsMax;
    const isSlow = outcomes.some(({ formation }) => formation.sinceSpawnMs > formedMsMax);
    const faults = [
      ...(isGoalInReach && isSlow ? [`one cluster took more than ${formedMsMax} ms`] : []),
      ...outcomes.flatMap((outcome) => outcome.faults),
    ];
    const head = [
      'seeds',
      'one cluster after the last node, the last spawn',
      'requests',
      'lost',
      'median, p99, longest',
    ];
    const rows = outcomes.map(({ row }) => row);
    const table = tableLines([...head, 'records', 'lost', 'doubled'], rows);
    const notes = [
      `The floor, pods without seeds that only start and listen: ${secondsOf(floor)}.`,
      ...(isGoalInReach ? [] : [`This machine cannot show the goal of ${formedMsMax} ms.`]),
    ];
    return {
      ok: faults.length === 0,
      ran: outcomes.length * pods,
      lines: [...faults, ...table, ...notes],
    };
  },
});

async function runFleet(cluster: Cluster, source: string, plan: Plan): Promise<Outcome> {
  const { size } = plan;
  const change = sources[source];
  if (change === undefined) throw new Error(`--seeds=${source}: give dns, api or both.`);
  await deploy(cluster, plan, change);
  cluster.runPods(size);
  const followed = ({ log }: Pod): number => new Set(log.match(/^following .+$/gm)).size;
  const formation = await timeUntil(cluster, size, (pod) => followed(pod) === size - 1);
  const formed = secondsOf(formation);
  report(`${source}: one cluster after ${formed}`);

  await settle(cluster, size);
  const caller = await startCaller(cluster, plan);
  const favouring = favourServingPods(cluster, caller);
  for (let round = 0; round < replacements; round += 1) {
    const old = cluster.podsOf('log');
    await cluster.plane.kubectl('rollout', 'restart', 'deployment/log');
    await cluster.until(
      'the old pods are deleted',
      () => old.every((pod) => pod.isDeleted),
      300_000,
    );
    await settle(cluster, size);
    report(`${source}: all are replaced`);
  }
  for (const replicas of [podsMin, size]) {
    await cluster.plane.kubectl('scale', 'deployment/log', `--replicas=${replicas}`);
    await settle(cluster, replicas);
    report(`${source}: scaled to ${replicas}`);
  }
  clearInterval(favouring);
  caller.process.send('stop');
  const calls = await messageOf<Calls>(caller);
  await caller.kill();
  const { lost, doubled } = await compareLogs(cluster.podsOf('log'), calls.written);

  const faults = [
    ...calls.failures.slice(0, 10),
    ...[...lost].slice(0, 10).map((record) => `${record} is missing at a pod`),
    ...[...doubled].slice(0, 10).map((record) => `${record} is doubled at a pod`),
    ...cluster.pods.flatMap(badEndOf),
  ];
  const latencies = [0.5, 0.99, 1].map((share) => Math.round(percentile(calls.latenciesMs, share)));
  const requests = [calls.sent, calls.failures.length, `${latencies.join(', ')} ms`];
  const records = [calls.written.length, lost.size, doubled.size];
  return {
    formation,
    row: [source, formed, ...requests, ...records],
    faults: faults.map((fault) => `${source}: ${fault}`),
  };
}

/** With the time, by which a failed request can be matched to its phase. */
function report(progress: string): void {
  console.log(`${new Date().toISOString()} ${progress}`);
}

async function deploy(
  { plane }: Cluster,
  { size, surge }: Plan,
  change: (pod: PodTemplate) => void,
): Promise<void> {
  await plane.kubectl('apply', '--filename', join(manifests, 'cluster.yaml'));
  const file = join(manifests, 'deployment.yaml');
  const { stdout } = await plane.kubectl('apply', '--dry-run=client', '-o=json', '-f', file);
  const [deployment] = (
    JSON.parse(stdout) as {
      items: [
        {
          spec: {
            replicas: number;
            strategy: { rollingUpdate: { maxSurge: number } };
            template: { spec: PodTemplate };
          };
        },
      ];
    }
  ).items;
  deployment.spec.replicas = size;
  deployment.spec.strategy.rollingUpdate.maxSurge = surge;
  change(deployment.spec.template.spec);
  await plane.ask('POST', `/apis/apps/v1/namespaces/${namespace}/deployments`, deployment);
}

/** How long the pods take on this machine when they do not even look for each other. */
async function timeToStartAlone(plan: Plan): Promise<Formation> {
  const cluster = await Cluster.start(plan.size);
  try {
    await deploy(cluster, plan, withoutSeeds);
    cluster.runPods(plan.size);
    return await timeUntil(cluster, plan.size, (pod) => hasPort(pod, 'tcp', httpPort));
  } finally {
    await cluster[Symbol.asyncDispose]();
  }
}

function secondsOf({ sinceNodeMs, sinceSpawnMs }: Formation): string {
  return [sinceNodeMs, sinceSpawnMs].map((ms) => `${(ms / 1_000).toFixed(1)} s`).join(', ');
}

/**
 * The time until every pod is done: since the last node started, which is when it bound its gossip port, and since
 * the last process was spawned. The difference is the time that so many processes take to load their code.
 */
async function timeUntil(
  cluster: Cluster,
  size: number,
  isDone: (pod: Pod) => boolean,
): Promise<Formation> {
  // The last look that missed a node, so that a late look does not shorten the result.
  let missedAt = performance.now();
  await cluster.until('all nodes have started', () => {
    const lookedAt = performance.now();
    const haveStarted =
      cluster.pods.length === size && cluster.pods.every((pod) => hasPort(pod, 'udp', gossipPort));
    if (!haveStarted) missedAt = lookedAt;
    return haveStarted;
  });
  await cluster.until('every pod is done', () => cluster.pods.every(isDone));
  const spawnedAt = cluster.pods.map(({ container }) => container.child?.startedAtMs ?? 0);
  const now = performance.now();
  return { sinceNodeMs: now - missedAt, sinceSpawnMs: now - Math.max(...spawnedAt) };
}

function hasPort({ container }: Pod, protocol: 'tcp' | 'udp', port: number): boolean {
  const sockets = `/proc/${container.child?.process.pid}/net/${protocol}`;
  const shown = `:${port.toString(16).toUpperCase()} `;
  return [sockets, `${sockets}6`].some(
    (path) => existsSync(path) && readFileSync(path, 'utf8').includes(shown),
  );
}

/** Waits until so many pods are ready, and all others have ended. */
async function settle(cluster: Cluster, size: number): Promise<void> {
  const isSettled = ({ isDeleted, isReady, container }: Pod): boolean =>
    isDeleted ? container.child?.hasEnded === true : isReady;
  await cluster.until(
    `${size} pods are ready`,
    () => cluster.podsOf('log').length === size && cluster.pods.every(isSettled),
  );
}

/**
 * Runs the pods that serve before those that start. In a real cluster, seventeen starting pods would not take the
 * processor from the three that serve all requests. A pod gets requests as soon as the caller knows it, even before its
 * probe passes.
 */
function favourServingPods(cluster: Cluster, caller: Child): NodeJS.Timeout {
  const favoured = new Set<Pod>();
  const favour = (): void => {
    for (const pod of cluster.podsOf('log')) {
      const { child } = pod.container;
      if (favoured.has(pod) || child?.hasEnded !== false) continue;
      if (caller.lines.includes(`serving ${pod.host.ip}`)) favoured.add(pod);
      runFirst([{ child }], favoured.has(pod) ? servingNice : 0);
    }
  };
  return setInterval(favour, 250).unref();
}

async function startCaller(cluster: Cluster, { rate, postEvery }: Plan): Promise<Child> {
  const seeds = cluster.pods.slice(0, podsMin).map(({ host }) => host.ip);
  const caller = new Child({
    command: process.execPath,
    args: [
      fileURLToPath(new URL('support/fleet-member.mjs', import.meta.url)),
      JSON.stringify({ seeds, rate, postEvery, encryptKey: cluster.secret['gossip-key'] }),
    ],
    prefix: cluster.takeHost().prefix,
    ipc: true,
  });
  await messageOf(caller);
  // A caller that waits for the processor would measure its own delays.
  runFirst([{ child: caller }]);
  return caller;
}

async function messageOf<T>(caller: Child): Promise<T> {
  const message = await Promise.race([once(caller.process, 'message'), caller.ended]);
  if (message === undefined) throw new Error(`The caller has ended:\n${caller.text()}`);
  return message[0] as T;
}

/** Returns the acknowledged records that some pod lacks after the deadline, and the records that some pod has twice. */
async function compareLogs(
  pods: readonly Pod[],
  written: readonly string[],
): Promise<{ lost: ReadonlySet<string>; doubled: ReadonlySet<string> }> {
  const [lost, doubled] = [new Set<string>(), new Set<string>()];
  const deadline = performance.now() + replicationDeadlineMs;
  for (const pod of pods) {
    const missing = await waitFor(
      async () => {
        const log = JSON.parse((await pod.ask('http', '/records')).text) as { body: string }[];
        const seen = new Set<string>();
        for (const { body } of log) (seen.has(body) ? doubled : seen).add(body);
        const absent = written.filter((record) => !seen.has(record));
        return (absent.length === 0 || performance.now() > deadline) && absent;
      },
      { describe: `${pod.name} sends its log`, deadlineMs: 2 * replicationDeadlineMs },
    );
    for (const record of missing) lost.add(record);
  }
  return { lost, doubled };
}

function badEndOf({ name, isDeleted, container, log }: Pod): readonly string[] {
  const { exitCode, signalCode } = container.child?.process ?? {};
  if (!isDeleted || exitCode === 0) return [];
  const output = log.replaceAll(/^following .+\n?/gm, '');
  return [`${name} ended with ${signalCode ?? exitCode}\n${output}`];
}
