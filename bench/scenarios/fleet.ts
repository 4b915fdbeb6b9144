/** How well clients choose among five instances that are not alike. */

import { setTimeout as pause } from 'node:timers/promises';
import { createNode } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';
import { seededRandom } from '../../src/utils/random.ts';
import { Resources } from '../../test/support/processes/resources.ts';
import { contenders } from '../clients/uneven-fleet/contenders.ts';
import type { Answer, Contender } from '../clients/uneven-fleet/contenders.ts';
import { startInstance, workers } from '../clients/uneven-fleet/instance.ts';
import { badScenes, fairScenes } from '../clients/uneven-fleet/scenes.ts';
import type { Scene } from '../clients/uneven-fleet/scenes.ts';
import type { Case, Scenario } from '../harness/scenario.ts';
import { percentile } from '../harness/statistics.ts';

const count = 5;

/** No request is sent while each contender has this many open. If more than this share is not sent, the run warns. */
const openMax = 50;
const skippedMax = 0.05;

interface Call extends Answer {
  readonly ms: number;
}

const percent = (calls: readonly Call[], isMeant: (call: Call) => boolean): number =>
  (100 * calls.filter(isMeant).length) / calls.length;

function latency(calls: readonly Call[], share: number): number {
  return percentile(
    calls.map(({ ms }) => ms),
    share,
  );
}

const measures = {
  p90: { unit: 'ms', of: (calls: readonly Call[]) => latency(calls, 0.9) },
  p99: { unit: 'ms', of: (calls: readonly Call[]) => latency(calls, 0.99) },
  errors: {
    unit: '%',
    of: (calls: readonly Call[]) => percent(calls, ({ status }) => status !== 200),
  },
  'first instance': {
    unit: '%',
    of: (calls: readonly Call[]) => percent(calls, ({ instance }) => instance === 0),
  },
  'busiest instance': {
    unit: '%',
    of: (calls: readonly Call[]) =>
      Math.max(
        ...Array.from({ length: count }, (_, at) =>
          percent(calls, ({ instance }) => instance === at),
        ),
      ),
  },
};

const method = `Each of ${count} instances has ${workers} workers, and a request takes 10 to 30 ms. All contenders run at the same time, and send the same 200 requests a second. "default" and "random" are Folkmoot's strategies. "peak EWMA" takes the better of two instances, as Finagle does, and counts a failure as 1 s. HAProxy uses \`leastconn\`, and takes part if it is on the path.`;

export const fleet = scenarioOf(badScenes, ['p99', 'p90', 'errors'], {
  name: 'fleet',
  title: 'Clients: an uneven fleet',
  about: `${method} In each column, one instance has a fault. In "429" and "503", it answers with that error at once. In "slow", it is 10 times slower. In "pausing", it pauses for 300 ms every 2 s. In "cold", it is new, starts 20 times slower, and warms up within 8 s. In "slow, 5/s", it is slow, and the contenders send only 5 requests a second.`,
});

export const fairness = scenarioOf(fairScenes, ['first instance', 'busiest instance', 'p99'], {
  name: 'fairness',
  title: 'Clients: fair shares',
  about: `The method is that of the uneven fleet. Each instance should get 20 % of the requests, except the canary, which is the first instance, is 10 times faster, and has a weight of 5 %. In "mixed", a tenth of the requests takes up to 1.5 s. In "recovered", the measurement begins 10 s after the first instance has stopped failing.`,
});

function scenarioOf(
  scenes: Readonly<Record<string, Scene>>,
  shown: readonly (keyof typeof measures)[],
  words: Pick<Scenario, 'name' | 'title' | 'about'>,
): Scenario {
  const cases = Object.keys(scenes).map((label): Case => ({ label, nodes: count, profile: 'lan' }));
  const figures = shown.flatMap((measure) =>
    Object.keys(contenders).map(
      (name) => [`${measure}, ${name}`, { unit: measures[measure].unit, better: 'lower' }] as const,
    ),
  );
  return {
    ...words,
    kinds: ['folkmoot'],
    figures: Object.fromEntries(figures),
    cases,
    quickCases: cases.slice(0, 1),
    async run({ isQuick, case: { label } }) {
      const scene = scenes[label] as Scene;
      const results = await play(isQuick ? { ...scene, seconds: 1 } : scene);
      return Object.fromEntries(
        [...results].flatMap(([name, calls]) =>
          shown.map((measure) => [`${measure}, ${name}`, measures[measure].of(calls)] as const),
        ),
      );
    },
  };
}

async function play(scene: Scene): Promise<ReadonlyMap<string, readonly Call[]>> {
  const resources = new Resources();
  try {
    const node = resources.add(await createNode({ bind: '127.0.0.1:0', logger: false }));
    const registry = await createRegistry(node);
    let began = performance.now();
    const now = (): number => performance.now() - began;
    const starting = Array.from({ length: count }, (_, at) => startInstance(at, scene, now));
    const instances = (await Promise.all(starting)).map((instance) => resources.add(instance));
    const [first, ...others] = instances.map(({ port, weight }, at) => ({
      service: 'web',
      id: `web-${at}`,
      port,
      weight,
    }));
    for (const service of others) await registry.register(service);
    const { joinsAtMs = 0 } = scene;
    const players = new Map<string, Contender>();
    for (const [name, create] of Object.entries(contenders)) {
      const contender = await create({ registry, instances, isFirstLate: joinsAtMs > 0 });
      if (contender !== undefined) players.set(name, resources.add(contender));
    }
    const admitted = pause(joinsAtMs).then(async () => {
      if (first !== undefined) await registry.register(first);
      return players.forEach((player) => player.admit?.());
    });
    if (joinsAtMs === 0) await admitted;
    began = performance.now();
    return await drive(scene, players, now);
  } finally {
    await resources[Symbol.asyncDispose]();
  }
}

/** Sends each request through every contender, whether earlier requests were answered or not. */
async function drive(
  scene: Scene,
  players: ReadonlyMap<string, Contender>,
  now: () => number,
): Promise<ReadonlyMap<string, readonly Call[]>> {
  const { perSecond = 200, clients = 1, countsFromMs = 0 } = scene;
  const random = seededRandom(7);
  const results = new Map(Array.from(players.keys(), (name) => [name, new Array<Call>()]));
  const order = [...players].map(([name, player], lane) => ({ name, player, lane }));
  const running: Promise<void>[] = [];
  let [open, due] = [0, 0];
  const send = async (
    { name, player, lane }: (typeof order)[number],
    costMs: number,
    client: number,
  ) => {
    const sentAt = now();
    open += 1;
    const answer = await player.send(`/${lane}/${costMs}`, client);
    open -= 1;
    if (sentAt >= countsFromMs) results.get(name)?.push({ ...answer, ms: now() - sentAt });
  };
  for (
    let dueMs = 0;
    dueMs < scene.seconds * 1_000;
    dueMs -= (Math.log(1 - random()) * 1_000) / perSecond
  ) {
    if (dueMs > now()) await pause(dueMs - now());
    // After a stall of this machine, a burst of overdue requests would measure the stall.
    due += 1;
    if (now() - dueMs > 30 || open > openMax * order.length) continue;
    const [costMs, client] = [
      scene.cost?.(random) ?? 10 + 20 * random(),
      Math.floor(random() * clients),
    ];
    // No contender is always the first to send.
    order.push(...order.splice(0, 1));
    running.push(...order.map((one) => send(one, costMs, client)));
  }
  await Promise.all(running);
  const skipped = 1 - running.length / order.length / due;
  if (skipped > skippedMax)
    console.warn(
      `This machine is too busy: ${Math.round(100 * skipped)} % of the requests were not sent.`,
    );
  return results;
}
