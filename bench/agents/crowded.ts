/** Runs one agent, or one program that embeds a node, among many simulated members. */

import type { Agent, Profile } from './agent.ts';
import { launch, whenReady } from './agent.ts';
import { embeddedRuns, launchEmbedded } from './embedded.ts';
import { pause, until } from '../harness/pause.ts';
import { startCrowd } from '../rpc/crowd.ts';
import type { Peer } from '../../test/support/machine/peer-records.ts';
import type { RpcClient } from '../../src/ports/rpc/index.ts';

export interface CrowdedOptions {
  readonly kind: 'go' | 'folkmoot';
  readonly peer: Peer;
  readonly profile: Profile;
  /** The number of members, including the agent. */
  readonly members: number;
}

export interface Crowded {
  readonly agent: Agent;
  readonly client: RpcClient;
}

const knownDeadlineMs = 30_000;

/** Starts an agent among a crowd, and ends both when `use` is over. */
export async function withCrowdedAgent<T>(
  options: CrowdedOptions,
  use: (crowded: Crowded) => Promise<T>,
): Promise<T> {
  const { members } = options;
  const crowd = await startCrowd(members - 1);
  const agent = await launch({ ...options, name: 'crowded' });
  try {
    const client = await whenReady(agent);
    await crowd.join(agent.address);
    const isKnown = await until(
      async () => (await client.members()).length === members,
      knownDeadlineMs,
      50,
    );
    if (!isKnown) throw new Error(`${members} members were not taken`);
    const result = await use({ agent, client });
    await client.close();
    return result;
  } finally {
    await agent[Symbol.asyncDispose]();
    await crowd[Symbol.asyncDispose]();
  }
}

export interface EmbeddedUse {
  readonly profile: Profile;
  /** The number of members. With 0, the program embeds no node. */
  readonly members: number;
  readonly settleMs: number;
}

/** Runs a program that embeds a node among a crowd. After `settleMs`, calls `look` with the id of its process. */
export async function withEmbedded<T>(
  { members, settleMs, ...options }: EmbeddedUse,
  look: (pid: number) => T,
): Promise<T> {
  const crowd = await startCrowd(Math.max(members - 1, 0));
  const child = launchEmbedded({ ...options, name: 'embedded', isBare: members === 0 });
  try {
    const { address } = await embeddedRuns(child);
    if (members > 0) await crowd.join(address);
    await pause(settleMs);
    return look(child.process.pid ?? 0);
  } finally {
    await child.kill();
    await crowd[Symbol.asyncDispose]();
  }
}
