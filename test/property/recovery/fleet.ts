/** The servers of a story. Each runs a node and a registry, offers one service, and records what it hears. */

import { createServer } from 'node:http';
import { request } from 'undici';

import { registryDispatcher } from '../../../src/clients/undici/index.ts';
import type { FolkmootNode, Member } from '../../../src/index.ts';
import { createRegistry } from '../../../src/registry/index.ts';
import type { Registry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';
import type { TestCluster } from '../../../src/testing/index.ts';
import type { Story } from './stories.ts';

/** One process of a server. */
export interface App {
  readonly node: FolkmootNode;
  readonly registry: Registry;
  /** The names of the user events that have arrived. */
  readonly events: ReadonlySet<string>;
  /** When each member last joined, in virtual ms. */
  readonly joinedAt: ReadonlyMap<string, number>;
  /** Calls the service `count` times in a row. Resolves to the names of the servers that answered. */
  call(count: number): Promise<ReadonlySet<string>>;
}

export class Fleet {
  cluster!: TestCluster<App>;
  /** Each report about a member that had left, and has not started since. */
  readonly revivals: string[] = [];
  /** The servers that have stopped gracefully and are still down, with their last records. */
  readonly stopped = new Map<string, Member>();
  readonly story: Story;

  private constructor(story: Story) {
    this.story = story;
  }

  static async start(story: Story): Promise<Fleet> {
    const fleet = new Fleet(story);
    const { nodes, seed, profile, hasSnapshot } = story;
    const everyName = (): readonly string[] =>
      fleet.cluster?.names ?? Array.from({ length: nodes }, (_, at) => `n${at + 1}`);
    const seeds = { none: [], one: ['n1'], all: [everyName] }[story.seeds];
    const node = {
      profile,
      seeds,
      journalEntriesMax: 1,
      ...(hasSnapshot && { snapshot: 'state' }),
    };
    fleet.cluster = await startCluster({ nodes, seed, node, join: false }, (started, start) => {
      const isJoined = story.seeds === 'none' && start.restarts === 0 && started.name !== 'n1';
      // A new server might find nobody, and then has no way to the others.
      if (isJoined) started.join([fleet.#oldest()]).catch(() => undefined);
      return fleet.#run(started);
    });
    return fleet;
  }

  /** Whether the story makes calls. The other stories open no sockets, which saves time and memory. */
  get hasCalls(): boolean {
    return this.story.steps.some(({ kind }) => kind === 'call');
  }

  #oldest(): string {
    return this.cluster?.names.find((name) => this.cluster.isRunning(name)) ?? 'n1';
  }

  async #run(node: FolkmootNode): Promise<App> {
    const events = new Set<string>();
    node.event$.subscribe(({ name }) => events.add(name));
    const joinedAt = new Map<string, number>();
    node.member$.subscribe(({ members }) => {
      for (const { name } of members) joinedAt.set(name, this.cluster?.now ?? 0);
    });
    this.#watchForRevivals(node);
    const registry = await createRegistry(node);
    await registry.register({ service: 'work', port: 80 });
    if (!this.hasCalls) return { node, registry, events, joinedAt, call: async () => new Set() };
    const headers = { connection: 'close' };
    createServer((_request, response) => response.writeHead(200, headers).end(node.name)).listen(
      80,
    );
    const dispatcher = registryDispatcher(registry);
    const ask = async (): Promise<string> => {
      const signal = AbortSignal.timeout(2_000);
      return (await request('http://work.service.folkmoot/', { dispatcher, signal })).body.text();
    };
    const call = async (count: number): Promise<ReadonlySet<string>> => {
      const answered = new Set<string>();
      for (let done = 0; done < count; done += 1) answered.add(await ask().catch(() => ''));
      return answered;
    };
    return { node, registry, events, joinedAt, call };
  }

  #watchForRevivals(node: FolkmootNode): void {
    const left = new Set<Member>();
    // An engine that restarts has lost the incarnations of the members that left.
    node.state$.subscribe((state) => {
      if (state === 'restarting') left.clear();
    });
    node.member$.subscribe(({ kind, members }) => {
      for (const { name, incarnation } of members) {
        const last = this.stopped.get(name);
        if (last === undefined || kind === 'member-reap') continue;
        if (left.has(last))
          this.revivals.push(`${node.name} reports ${kind} of ${name} after its leave`);
        // A paused node can hear of an earlier process's leave this late.
        if (kind === 'member-leave' && incarnation >= last.incarnation) left.add(last);
      }
    });
  }
}
