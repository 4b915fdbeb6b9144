/** The internal interface of a node, which the service registry needs in addition to the public interface. */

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
 * The streams by which the runtime informs the service registry. Each item is emitted after all earlier membership
 * changes, and before the reply to the command that caused the item. While the worker thread restarts, nothing is
 * emitted, and earlier items stay valid. All streams complete at shutdown.
 */
export interface RegistryFeed {
  /** Emits the name of each member whose record changed, before `member$` and `suspicion$` emit the change. */
  readonly members$: Observable<string>;
  /** Returns the cause of the member change that `members$` is currently emitting. */
  cause?(this: void): Cause;
  readonly catalogue$: Observable<readonly OwnerDelta[]>;
  readonly expired$: Observable<Expiry>;
  readonly paused$: Observable<{ readonly forMs: number; readonly at: number }>;
  /** Emits when the worker thread has restarted. The new thread has no registered services. */
  readonly restored$: Observable<void>;
  /** Runs a health check that is a user's function. While this field is unset, all such checks are critical. */
  runCheck: ((run: CheckRun) => Promise<CheckRunResult>) | undefined;
}

/** How far the first search for the cluster is. `tried`: every seed was dialled. `met`: another member is known. */
export type SeedStage = 'searching' | 'tried' | 'met';

/** Finds the node's cluster by dialling the seed addresses. */
export interface NodeSeeder {
  readonly stats: readonly SeedStats[];
  /** Whether this node's own address is among its seeds. If so, it may be the first member of its cluster. */
  readonly isListed: boolean;
  /** Emits the name of a source of seeds whenever a member has answered at one of that source's addresses. */
  readonly joined$: Observable<string>;
  /** Starts dialling the configured sources of seeds, plus `more`. Call it only if the search is `isDeferred`. */
  start(more?: readonly SeedSource[]): void;
  /** Resolves when the search for the cluster has reached at least this stage, or has ended. */
  reached(stage: Exclude<SeedStage, 'searching'>): Promise<SeedStage>;
  close(): void;
}

export interface NodeInternals {
  readonly log: NodeLogger;
  readonly commands: Commander;
  /**
   * The runtime's methods that the registry may call. `openCatalogue` and `registrar` keep the process alive until they
   * settle, and reject if the node ends first. Each `ref` keeps the process alive until a matching `unref`, regardless
   * of the user's `node.unref()`.
   */
  readonly runtime: Pick<
    Runtime,
    'openCatalogue' | 'registrar' | 'coordinates' | 'stats' | 'ref' | 'unref'
  >;
  readonly feed: RegistryFeed;
  readonly timing: ProtocolTiming;
  readonly readiness: Readiness;
  readonly seeder: NodeSeeder;
  /** The tasks that run in parallel before the node leaves, when it is stopped or disposed of. */
  readonly beforeLeave: Set<BeforeLeave>;
  /** A hook that `join` awaits after it has succeeded, before it resolves. */
  afterJoin?: ((signal: AbortSignal | undefined) => Promise<void>) | undefined;
  /** The time at which the node was created, as returned by `processNow`. */
  readonly startedAt: number;
  /** The suffix that this process adds to its service ids. Set only if several processes share the node. */
  readonly idSuffix?: string;
  /** State of the registry, stored here so that the registry needs no module state. */
  registry?: unknown;
  /** The registry that is currently open. The node's DNS, Consul HTTP and RPC servers use it. */
  openRegistry?: unknown;
  /** The request counters of the node's HTTP and DNS servers. */
  readonly requests: RequestTally;
  /** The metrics of the node, stored here so that everything that reads them shares one instance. */
  metrics?: unknown;
  /** The handler of the RPC command `folkmoot-doctor`. The RPC server stores it here. */
  doctor?: unknown;
}

/** The URL of this module. It is `undefined` if esbuild has bundled the program into one CommonJS file. */
const here = import.meta.url as string | undefined;

/**
 * The folder in which this package is installed. It tells two installed copies apart. A module-level value could not do
 * that, because the package's entry points share no module.
 */
const home = here?.replace(/\/(?:dist|src)\/.*$/, '') ?? '';

/**
 * The symbol under which a node stores its {@link NodeInternals}. It is the same in all entry points of one installed
 * copy of the package.
 */
export const internals: unique symbol = Symbol.for(`folkmoot.internals ${home}`);

/** Returns a node's internals. Throws `ERR_OPTION` if the value is not a node from this copy of the package. */
export function internalsOf(node: unknown): NodeInternals {
  if (typeof node === 'object' && node !== null && internals in node) {
    return node[internals] as NodeInternals;
  }
  throw optionError('node', node, 'Give what createNode of the same copy of folkmoot made.');
}
