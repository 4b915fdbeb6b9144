/** The servers of a scenario. Each runs a node and a registry, offers one service, and records what it hears. */

import { createServer } from 'node:http';
import { pino } from 'pino';
import { merge } from 'rxjs';
import { request } from 'undici';

import { registryDispatcher } from '../../../src/clients/undici/index.ts';
import type { FolkmootNode, Member } from '../../../src/index.ts';
import { createRegistry } from '../../../src/registry/index.ts';
import type { Registry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';
import type { TestCluster } from '../../../src/testing/index.ts';
import type { Scenario } from './scenarios.ts';

/** One process of a server. */
export interface App {
  readonly node: FolkmootNode;
  readonly registry: Registry;
  /** The names of the user events that have arrived. */
  readonly events: ReadonlySet<string>;
  /** When each member last joined, in virtual ms. */
  readonly joinedAt: ReadonlyMap<string, number>;
  /** The number of values that the streams of the node and the registry have emitted, in a scenario with a past. */
  emissions(this: void): number;
  /** Calls the service `count` times in a row. Resolves to the names of the servers that answered. */
  call(count: number): Promise<ReadonlySet<string>>;
}

export class Fleet {
  cluster!: TestCluster<App>;
  /** Each report about a member that had left, and has not started since. */
  readonly revivals: string[] = [];
  /** The servers that have stopped gracefully and are still down, with their last records. */
  readonly stopped = new Map<string, Member>();
  /** The servers that have left, and whose processes keep running. */
  readonly outside = new Set<string>();
  /** The number of log lines of each server, in a scenario with a past. */
  readonly logLines = new Map<string, number>();
  readonly scenario: Scenario;
  /** The servers of the past, which have no seeds and take no part in the scenario's faults. */
  readonly #guests = new Set<string>();

  private constructor(scenario: Scenario) {
    this.scenario = scenario;
  }

  static async start(scenario: Scenario): Promise<Fleet> {
    const fleet = new Fleet(scenario);
    const { nodes, seed, profile, hasSnapshot } = scenario;
    const everyName = (): readonly string[] =>
      fleet.cluster === undefined
        ? Array.from({ length: nodes }, (_, at) => `n${at + 1}`)
        : fleet.names;
    const seeds = { none: [], one: ['n1'], all: [everyName] }[scenario.seeds];
    const node = (name: string) => {
      const common = { profile, journalEntriesMax: 1 };
      if (fleet.#guests.has(name)) return common;
      const write = (line: string): void => {
        // A node notices a change of its seeds only at its next look-up, which can be minutes later.
        if (line.includes('a source of seeds has answered')) return;
        fleet.logLines.set(name, (fleet.logLines.get(name) ?? 0) + 1);
      };
      return {
        ...common,
        seeds,
        ...(hasSnapshot && { snapshot: 'state' }),
        ...(scenario.past && { logger: pino({}, { write }) }),
      };
    };
    fleet.cluster = await startCluster({ nodes, seed, node, join: false }, (started, start) => {
      const isJoined = scenario.seeds === 'none' && start.restarts === 0 && started.name !== 'n1';
      // A new server might find nobody, and then has no way to the others.
      if (isJoined && !fleet.#guests.has(started.name))
        started.join([fleet.#oldest()]).catch(() => undefined);
      return fleet.#run(started);
    });
    return fleet;
  }

  /** The names of the scenario's servers, including those that are down. */
  get names(): readonly string[] {
    return this.cluster.names.filter((name) => !this.#guests.has(name));
  }

  /** The running processes of the scenario's servers, without those that have left. */
  get apps(): ReadonlyMap<string, App> {
    return new Map(
      [...this.cluster.apps].filter(([name]) => !this.#guests.has(name) && !this.outside.has(name)),
    );
  }

  /** Whether a server runs or starts, and has not left. */
  isMember(name: string): boolean {
    return this.cluster.isRunning(name) && !this.outside.has(name);
  }

  /** Starts or restarts a server of the past, and joins it to `via`. */
  async startGuest(
    name: string,
    { ip, via }: Partial<Record<'ip' | 'via', string | undefined>>,
  ): Promise<void> {
    const { cluster } = this;
    const isKnown = this.#guests.has(name);
    this.#guests.add(name);
    if (isKnown) cluster.restart(name, { ip });
    else cluster.add(name, { ip });
    await cluster.until(() => cluster.apps.has(name));
    if (via !== undefined) await cluster.call(name, (_app, node) => node.join([via]));
  }

  /** Whether the scenario makes calls. The other scenarios open no sockets, which saves time and memory. */
  get hasCalls(): boolean {
    return this.scenario.steps.some(({ kind }) => kind === 'call');
  }

  #oldest(): string {
    if (this.cluster === undefined) return 'n1';
    return this.names.find((name) => this.isMember(name)) ?? 'n1';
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
    let emitted = 0;
    if (this.scenario.past !== undefined && !this.#guests.has(node.name)) {
      const instances$ = registry.watch('work', { healthy: false });
      merge(
        node.members$,
        node.status$,
        registry.services$,
        registry.freeze$,
        instances$,
      ).subscribe(() => (emitted += 1));
    }
    const app = { node, registry, events, joinedAt, emissions: () => emitted };
    if (!this.hasCalls) return { ...app, call: async () => new Set() };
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
    return { ...app, call };
  }

  #watchForRevivals(node: FolkmootNode): void {
    const left = new Set<Member>();
    // An engine that restarts has lost the incarnations of the members that left.
    node.state$.subscribe((state) => {
      if (state === 'restarting') left.clear();
    });
    node.member$.subscribe(({ kind, members }) => {
      for (const { name, incarnation, ip } of members) {
        const last = this.stopped.get(name);
        if (last === undefined || kind === 'member-reap') continue;
        if (left.has(last))
          this.revivals.push(`${node.name} reports ${kind} of ${name} after its leave`);
        // The leave of an earlier process can come this late, to a paused node or after a quick restart.
        const isOfLast = incarnation >= last.incarnation && ip === last.ip;
        if (kind === 'member-leave' && isOfLast) left.add(last);
      }
    });
  }
}
