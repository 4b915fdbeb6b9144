/** Measures the CPU time that a caller spends on one request, for each side of one client library. */

import { createNode } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';
import { shuffle } from '../../../src/utils/random.ts';
import { service, sidesOf } from './sides.ts';
import type { Call } from './sides.ts';

const concurrency = 32;

export interface Plan {
  readonly client: string;
  readonly ports: readonly number[];
  readonly requestsPerRound: number;
  /** Rounds that open the connections and let V8 compile. They are not counted. */
  readonly warmUpRounds: number;
  readonly rounds: number;
}

/**
 * Returns microseconds by side. The sides take turns in short rounds, so a change in the speed of the machine
 * affects all of them alike.
 */
export async function cpuTimes(plan: Plan): Promise<Readonly<Record<string, number>>> {
  const { client, ports, requestsPerRound, warmUpRounds, rounds } = plan;
  const node = await createNode({ bind: '127.0.0.1:0', logger: false });
  const registry = await createRegistry(node, { limits: { servicesPerNodeMax: ports.length } });
  await Promise.all(ports.map((port) => registry.register({ service, id: `${port}`, port })));
  const sides = Object.entries(sidesOf[client]?.(registry) ?? {});
  const times: Record<string, number> = {};
  for (let round = -warmUpRounds; round < rounds; round += 1) {
    // Each side inherits caches and garbage from the side before it, so the order changes.
    for (const [side, call] of shuffle(sides, Math.random)) {
      const microseconds = await cpuTimeOf(call, requestsPerRound);
      if (round >= 0) times[side] = (times[side] ?? 0) + microseconds / requestsPerRound / rounds;
    }
  }
  return times;
}

async function cpuTimeOf(call: Call, requests: number): Promise<number> {
  const before = process.cpuUsage();
  let left = requests;
  const caller = async (): Promise<void> => {
    while (left-- > 0) await call();
  };
  await Promise.all(Array.from({ length: concurrency }, caller));
  const { user, system } = process.cpuUsage(before);
  return user + system;
}
