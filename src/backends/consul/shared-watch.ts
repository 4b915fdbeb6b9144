/**
 * Follows more services than there are connections. One blocking query for all checks tells which services have
 * changed, and those are read at once. A change that no check shows, such as a new port, is only known to have
 * happened somewhere: all services are then read in turn, at a limited pace.
 */

import { TooLargeError } from '../http-servers.ts';
import { nameKey } from '../../model/service.ts';
import { pacedMs } from './blocking-query.ts';
import { waitMs } from './catalog-queries.ts';
import type { CatalogQueries, CatalogQueryOptions } from './catalog-queries.ts';

/** The time between two reads of services that may not have changed. */
const turnMs = 20;

/** The longest list of names in a filter, which is part of a URL. */
const filterLengthMax = 2_000;

export interface SharedWatchOptions extends Pick<CatalogQueryOptions, 'pause'> {
  readonly queries: CatalogQueries;
  readonly signal: AbortSignal;
  /** The only services that will ever be followed, if they are known. */
  readonly services: readonly string[] | undefined;
  /** How many services are read at once. */
  readonly readsMax: number;
  read(this: void, name: string): void;
  failed(this: void, error: unknown): void;
}

interface Check {
  readonly Node: string;
  readonly CheckID: string;
  readonly ServiceName: string;
  readonly Status: string;
  readonly ModifyIndex: number;
}

/** For each service and each node, a text that changes with its checks. */
type Fingerprints = Readonly<Record<'services' | 'nodes', ReadonlyMap<string, string>>>;

export class SharedWatch {
  readonly #options: SharedWatchOptions;
  /** The services to follow, with the nodes that have their instances once they were read. */
  #nodes = new Map<string, ReadonlySet<string> | undefined>();
  #fingerprints: Fingerprints | undefined;
  /** The services to read now, those that wait for their turn, and those that are being read. */
  readonly #due = new Set<string>();
  readonly #waiting = new Set<string>();
  readonly #reading = new Set<string>();
  #isTakingTurns = false;

  constructor(options: SharedWatchOptions) {
    this.#options = options;
    this.#followChecks().catch(options.failed);
    // Some changes show in neither query, such as the address of a node.
    this.#sweepEvery(waitMs).catch(options.failed);
  }

  /** Follows these services and no others. To be called whenever any registration in the catalog has changed. */
  follow(names: ReadonlySet<string>): void {
    const before = this.#nodes;
    this.#nodes = new Map(Array.from(names, (name) => [name, before.get(name)]));
    for (const name of names) (before.has(name) ? this.#waiting : this.#due).add(name);
    this.#run();
  }

  async #followChecks(): Promise<void> {
    const { queries, signal, services } = this.#options;
    const query = { path: ['health', 'state', 'any'], query: { filter: filterOf(services) } };
    try {
      await queries.follow(query, signal, (checks) => this.#take(checks as readonly Check[]));
    } catch (error) {
      if (!(error instanceof TooLargeError)) throw error;
      this.#take([]);
      await this.#sweepEvery(pacedMs);
    }
  }

  #take(checks: readonly Check[]): void {
    const now = fingerprintsOf(checks);
    const before = this.#fingerprints ?? now;
    this.#fingerprints = now;
    const services = differing(before.services, now.services);
    const nodes = differing(before.nodes, now.nodes);
    for (const [name, at] of this.#nodes) {
      const isAtNode =
        nodes.size > 0 && (at === undefined || [...at].some((node) => nodes.has(node)));
      if (isAtNode || services.has(nameKey(name))) this.#due.add(name);
    }
    this.#run();
  }

  async #sweepEvery(ms: number): Promise<never> {
    const { pause, signal } = this.#options;
    for (;;) {
      await pause(ms, signal);
      this.follow(new Set(this.#nodes.keys()));
    }
  }

  #run(): void {
    const { readsMax, failed } = this.#options;
    // A service that is read before the checks could change between the two unnoticed.
    if (this.#fingerprints === undefined) return;
    for (const name of this.#due) {
      if (this.#reading.size >= readsMax) break;
      if (this.#reading.has(name)) continue;
      this.#due.delete(name);
      this.#waiting.delete(name);
      if (this.#nodes.has(name)) this.#read(name).catch(failed);
    }
    if (!this.#isTakingTurns && this.#waiting.size > 0) this.#takeTurns().catch(failed);
  }

  async #read(name: string): Promise<void> {
    const { queries, signal, read } = this.#options;
    const isWanted = (): boolean => this.#nodes.has(name);
    this.#reading.add(name);
    const nodes = await queries.readService(name, signal, isWanted);
    this.#reading.delete(name);
    if (isWanted()) this.#nodes.set(name, nodes);
    read(name);
    this.#run();
  }

  async #takeTurns(): Promise<void> {
    const { pause, signal } = this.#options;
    this.#isTakingTurns = true;
    // Also visits the names that are added meanwhile.
    for (const name of this.#waiting) {
      this.#waiting.delete(name);
      this.#due.add(name);
      this.#run();
      // Services that are known to have changed must not queue behind these.
      do await pause(turnMs, signal);
      while (this.#due.has(name));
    }
    this.#isTakingTurns = false;
  }
}

/** Leaves out the checks of other services, if the names need no escaping. Checks of nodes have no service. */
function filterOf(services: readonly string[] | undefined): string | undefined {
  const names = services?.join('|') ?? '';
  const isPlain = /^[\w.|-]+$/.test(names) && names.length <= filterLengthMax;
  return isPlain ? `ServiceName matches "(?i)^(|${names})$"` : undefined;
}

function fingerprintsOf(checks: readonly Check[]): Fingerprints {
  const services = new Map<string, string>();
  const nodes = new Map<string, string>();
  for (const { Node, CheckID, ServiceName, Status, ModifyIndex } of checks) {
    const [map, key] = ServiceName === '' ? [nodes, Node] : [services, nameKey(ServiceName)];
    map.set(key, `${map.get(key) ?? ''}${Node} ${CheckID} ${Status} ${ModifyIndex}\n`);
  }
  return { services, nodes };
}

function differing(
  a: ReadonlyMap<string, string>,
  b: ReadonlyMap<string, string>,
): ReadonlySet<string> {
  return new Set([...a.keys(), ...b.keys()].filter((key) => a.get(key) !== b.get(key)));
}
