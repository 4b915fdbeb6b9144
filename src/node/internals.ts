/** What the service registry needs of a node beyond its public interface. Not public. */

import type { Observable } from 'rxjs';

import type { CheckRun, CheckRunResult, Expiry } from '../checks/registrar-protocol.ts';
import type { ProtocolTiming } from '../core/options.ts';
import type { OwnerDelta } from '../model/catalogue-message.ts';
import type { Cause } from '../model/fact.ts';
import type { SeedSource } from '../seeds/source.ts';
import type { SeedStats } from './join-reports.ts';
import { optionError } from './option-values.ts';
import type { NodeLogger } from './logger.ts';
import type { Commander } from './pending-commands.ts';
import type { Readiness } from './readiness.ts';
import type { BeforeLeave } from './stopping.ts';
import type { RequestTally } from './request-tally.ts';
import type { Runtime } from '../workers/runtime.ts';

/**
 * The runtime's reports for the registry. Each report is emitted after the facts that precede it, and before the reply
 * to the command that caused it. Nothing is emitted while the thread is restarting, and earlier reports stay valid
 * afterwards. All streams complete at shutdown.
 */
export interface RegistryFeed {
  /** The name of a member whose record just changed, before `member$` and `suspicion$` emit the change. */
  readonly members$: Observable<string>;
  /** The cause of the change that `members$` is emitting. */
  cause?(this: void): Cause;
  readonly catalogue$: Observable<readonly OwnerDelta[]>;
  readonly expired$: Observable<Expiry>;
  readonly paused$: Observable<{ readonly forMs: number; readonly at: number }>;
  /** Emits when the thread has restarted, and so has lost all registrations. */
  readonly restored$: Observable<void>;
  /** Runs a check function. While this is not set, such checks are critical. */
  runCheck: ((run: CheckRun) => Promise<CheckRunResult>) | undefined;
}

/**
 * The progress of the first search. After `tried`, each seed has been dialled once. After `met`, another member is
 * known.
 */
export type SeedStage = 'searching' | 'tried' | 'met';

/** Searches for the node's cluster at its seeds. */
export interface NodeSeeder {
  readonly stats: readonly SeedStats[];
  /** Whether this node's own address is among its seeds, so that it may be the first of its cluster. */
  readonly isListed: boolean;
  /** Emits the name of a source whenever a member has answered at one of its addresses. */
  readonly joined$: Observable<string>;
  /** Starts a deferred search, with the node's own sources and `more`. Other searches start automatically. */
  start(more?: readonly SeedSource[]): void;
  /** Resolves when the search has reached at least this stage, or has ended. */
  reached(stage: Exclude<SeedStage, 'searching'>): Promise<SeedStage>;
  close(): void;
}

export interface NodeInternals {
  readonly log: NodeLogger;
  readonly commands: Commander;
  /**
   * `openCatalogue` and `registrar` keep the process alive until they settle, and reject if the node ends first. Each
   * `ref` keeps the process alive until a matching `unref`, regardless of the user's `node.unref()`.
   */
  readonly runtime: Pick<
    Runtime,
    'openCatalogue' | 'registrar' | 'coordinates' | 'stats' | 'ref' | 'unref'
  >;
  readonly feed: RegistryFeed;
  readonly timing: ProtocolTiming;
  readonly readiness: Readiness;
  readonly seeder: NodeSeeder;
  /** The work that `stop` and disposal run, in parallel, before the node leaves. */
  readonly beforeLeave: Set<BeforeLeave>;
  /** Awaited after a successful join, before `join` resolves. */
  afterJoin?: ((signal: AbortSignal | undefined) => Promise<void>) | undefined;
  /** When the node was created, by `processNow`. */
  readonly startedAt: number;
  /** The suffix of this process's service ids, if several processes share the node. */
  readonly idSuffix?: string;
  /** State of the registry, stored here so that the registry needs no module state. */
  registry?: unknown;
  /** The registry that is open now, for the DNS, Consul HTTP and RPC servers of the node. */
  openRegistry?: unknown;
  /** The request counters of the node's HTTP and DNS servers. */
  readonly requests: RequestTally;
  /** The metrics of the node, stored here so that all their readers share them. */
  metrics?: unknown;
  /** The RPC command `folkmoot-doctor` of this node, stored here by the RPC server. */
  doctor?: unknown;
}

/** The URL of this module. It is `undefined` if esbuild has bundled the program into one CommonJS file. */
const here = import.meta.url as string | undefined;

/** The folder of this copy of the package. Its entry points are bundled separately, and share no module. */
const home = here?.replace(/\/(?:dist|src)\/.*$/, '') ?? '';

/**
 * The key under which a node stores its {@link NodeInternals}. All entry points of one copy of the package share it.
 */
export const internals: unique symbol = Symbol.for(`folkmoot.internals ${home}`);

/** The internals of a node. Throws `ERR_OPTION` unless `createNode` of this copy of the package created the node. */
export function internalsOf(node: unknown): NodeInternals {
  if (typeof node === 'object' && node !== null && internals in node) {
    return node[internals] as NodeInternals;
  }
  throw optionError('node', node, 'Give what createNode of the same copy of folkmoot made.');
}
