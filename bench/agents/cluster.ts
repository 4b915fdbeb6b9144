/** A cluster of real agents of one kind, or of both, and who watches each of them. */

import type { AgentKind, Agent, AgentOptions, Profile } from './agent.ts';
import { launch } from './agent.ts';
import { errorMessage } from '../../src/utils/error-message.ts';
import { pause, until } from '../harness/pause.ts';
import type { Peer } from '../../test/support/machine/peer-records.ts';
import { observe } from './watcher.ts';
import type { Watcher } from './watcher.ts';
import type { Kind } from '../harness/scenario.ts';

export interface ClusterOptions extends Pick<AgentOptions, 'config'> {
  readonly kind: Kind;
  readonly nodes: number;
  readonly profile: Profile;
  readonly peer: Peer;
  /** Of each agent, by its place. */
  readonly flagsAt?: (place: number) => readonly string[];
}

/** Processes that start at once: more make each other late on a small machine. */
const startsMax = 4;
const knitDeadlineMs = 120_000;
/** After this, who misses somebody is told to join again: that is no part of what is measured. */
const knitPatienceMs = 3_000;

export class Cluster {
  readonly watchers: readonly Watcher[];

  constructor(watchers: readonly Watcher[]) {
    this.watchers = watchers;
  }

  get first(): Watcher {
    const [first] = this.watchers;
    if (first === undefined) throw new Error('a cluster has at least one agent');
    return first;
  }

  get agents(): readonly Agent[] {
    return this.watchers.map(({ agent }) => agent);
  }

  /** Joins them one after the other, until each lists all. */
  async knit(): Promise<void> {
    const seeds = [this.first.agent.address];
    for (const { client } of this.watchers.slice(1)) await client.join(seeds);
    const size = this.watchers.length;
    const endMs = performance.now() + knitDeadlineMs;
    for (;;) {
      const isKnit = await until(() => this.allList(size), knitPatienceMs, 100);
      if (isKnit) return;
      if (performance.now() > endMs) throw new Error(`${size} agents did not come together`);
      for (const { client } of this.watchers.slice(1)) await client.join(seeds);
    }
  }

  async allList(count: number): Promise<boolean> {
    const counts = await Promise.all(this.watchers.map((watcher) => watcher.aliveCount()));
    return counts.every((seen) => seen === count);
  }

  /** Watches all from now on; what they said before is forgotten. */
  async watch(settleMs: number): Promise<void> {
    for (const watcher of this.watchers) watcher.watch();
    await pause(settleMs);
    for (const watcher of this.watchers) watcher.forget();
  }

  unwatch(): void {
    for (const watcher of this.watchers) watcher.unwatch();
  }

  async close(): Promise<void> {
    // The processes first: a client that closes before would make work for them.
    await Promise.all(this.agents.map((agent) => agent[Symbol.asyncDispose]()));
    await Promise.all(this.watchers.map((watcher) => watcher.close()));
  }
}

/** Starts the agents, each alone, does what is to be done with them, and ends them. */
export async function withCluster<T>(
  options: ClusterOptions,
  use: (cluster: Cluster) => Promise<T>,
): Promise<T> {
  const { kind, nodes, flagsAt = () => [] } = options;
  const watchers: Watcher[] = [];
  try {
    for (let begun = 0; begun < nodes; begun += startsMax) {
      const count = Math.min(startsMax, nodes - begun);
      const places = Array.from({ length: count }, (_, index) => begun + index);
      // Launched one by one: each finds its free ports before the next one looks.
      const agents: Agent[] = [];
      for (const place of places) {
        const flags = flagsAt(place);
        const name = `n${place}`;
        agents.push(await launch({ ...options, kind: kindAt(kind, place), name, flags }));
      }
      watchers.push(...(await Promise.all(agents.map(observe))));
    }
    return await use(new Cluster(watchers));
  } catch (cause) {
    // Once the processes have ended, their output is complete.
    await new Cluster(watchers).close();
    throw new Error([errorMessage(cause), ...watchers.map(lastWordsOf)].join('\n'), { cause });
  } finally {
    await new Cluster(watchers).close();
  }
}

function lastWordsOf({ agent: { name, rpcAddress, child } }: Watcher): string {
  return `${name} at ${rpcAddress} (${child.ending}):\n${child.lines.slice(-20).join('\n')}`;
}

/** In a mixed cluster every other one is Go's, the first too. */
function kindAt(kind: Kind, place: number): AgentKind {
  switch (kind) {
    case 'go':
    case 'folkmoot':
      return kind;
    case 'floor':
      return 'folkmoot';
    case 'mixed':
      return place % 2 === 0 ? 'go' : 'folkmoot';
    case 'embedded':
    case 'bare':
    case 'released':
      throw new Error(`the kind ${kind} has no agents`);
    default:
      return kind satisfies never;
  }
}
