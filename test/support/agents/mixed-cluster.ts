/** Go agents and Folkmoot nodes in one cluster, and what each of them hears of user events. */

import type { FolkmootNode, NodeOptions } from 'folkmoot';
import { at, embed, observers } from '../nodes/embedded.ts';
import type { Resources } from '../processes/resources.ts';
import { startGoAgent } from './go-agent.ts';
import type { GoAgent } from './go-agent.ts';
import type { Peer } from '../machine/peers.ts';
import { aliveView, allSee } from './view.ts';
import { waitFor } from '../results/wait-for.ts';

/** Somebody who hears user events. */
export interface Hearer {
  readonly name: string;
  /** What it has heard, as `name payload`. */
  readonly heard: () => readonly string[];
}

export interface MixedClusterOptions {
  readonly peer: Peer;
  /** Base64 key. */
  readonly encrypt?: string;
  /** Further handlers of the first Go agent, such as `query:load=echo 1`. */
  readonly handlers?: readonly string[];
  readonly node?: NodeOptions;
}

export interface MixedCluster {
  readonly agents: readonly [GoAgent, GoAgent];
  readonly folkmootNodes: readonly [FolkmootNode, FolkmootNode];
  readonly hearers: readonly Hearer[];
}

/**
 * Two of each (`go-1`, `go-2` with role go, `moot-1`, `moot-2` with role `moot`), all of whom see each other.
 * With the lan profile: the local one sends news twice only, so that of four nodes one misses every
 * tenth message, which for a query is not made up for.
 */
export async function startMixedCluster(
  resources: Resources,
  options: MixedClusterOptions,
): Promise<MixedCluster> {
  const { handlers = [], ...common } = options;
  const go1 = await startGoHearer(resources, 'go-1', { ...common, handlers });
  const folkmoot1 = await startFolkmootHearer(resources, 'moot-1', common);
  await folkmoot1.node.join([go1.agent.address]);
  const go2 = await startGoHearer(resources, 'go-2', { ...common, join: [at(folkmoot1.node)] });
  const folkmoot2 = await startFolkmootHearer(resources, 'moot-2', common);
  await folkmoot2.node.join([go2.agent.address]);
  const everybody = [go1.agent, go2.agent, ...observers(folkmoot1.node, folkmoot2.node)];
  await allSee(everybody, aliveView(everybody), 60_000);
  return {
    agents: [go1.agent, go2.agent],
    folkmootNodes: [folkmoot1.node, folkmoot2.node],
    hearers: [go1, go2, folkmoot1, folkmoot2],
  };
}

/** A Go agent, and what it tells its handlers from before its first join on. */
export async function startGoHearer(
  resources: Resources,
  name: string,
  options: MixedClusterOptions & { readonly join?: readonly string[] },
): Promise<Hearer & { readonly agent: GoAgent }> {
  const { peer, encrypt, handlers, join = [] } = options;
  const agent = resources.add(
    await startGoAgent({
      peer,
      name,
      profile: 'lan',
      tags: { role: 'go' },
      config: { event_handlers: handlers ?? [] },
      ...(encrypt !== undefined && { encrypt }),
    }),
  );
  const heard = await agent.hear();
  if (join.length > 0) await agent.join(...join);
  return { name, heard, agent };
}

/** A Folkmoot node, in this process, and what it is told from its start on. */
export async function startFolkmootHearer(
  resources: Resources,
  name: string,
  { encrypt, node: options = {} }: Pick<MixedClusterOptions, 'encrypt' | 'node'>,
): Promise<Hearer & { readonly node: FolkmootNode }> {
  const own = { profile: 'lan', tags: { role: 'moot' }, encryptKey: encrypt, ...options } as const;
  const node = resources.add(await embed(name, own));
  const lines: string[] = [];
  node.event$.subscribe((event) => {
    lines.push(`${event.name} ${Buffer.from(event.payload).toString()}`);
  });
  return { name, heard: () => lines, node };
}

/** Waits until each has heard all of `sent`; it must have been once each. */
export async function expectAllHear(
  hearers: readonly Hearer[],
  sent: readonly string[],
  deadlineMs = 60_000,
): Promise<void> {
  for (const { name, heard } of hearers) {
    await waitFor(() => heard().length >= sent.length, {
      describe: `${name} hears all ${sent.length} events`,
      deadlineMs,
    }).catch((error: unknown) => {
      const lines = new Set(heard());
      const missing = sent.filter((line) => !lines.has(line));
      throw new Error(`${name} misses ${missing.join(', ')}`, { cause: error });
    });
    const [surplus] = doubled(heard());
    if (surplus !== undefined) throw new Error(`${name} heard '${surplus}' twice`);
    const unknown = heard().filter((line) => !sent.includes(line));
    if (unknown.length > 0) throw new Error(`${name} heard ${unknown.join(', ')}`);
  }
}

function doubled(lines: readonly string[]): readonly string[] {
  const seen = new Set<string>();
  return lines.filter((line) => {
    const isKnown = seen.has(line);
    seen.add(line);
    return isKnown;
  });
}
