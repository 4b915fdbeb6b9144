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
 * The runtime's reports for the registry. Each report is emitted after all earlier membership changes, and before the
 * reply to the command that caused the report. While the worker thread restarts, nothing is emitted, and earlier
 * reports stay valid. All streams complete at shutdown.
 */
export interface RegistryFeed {
  /** Emits the name of each member whose record changed, before `member$` and `suspicion$` emit the change. */
  readonly members$: Observable<string>;
  /** The cause of the change that `members$` is emitting. */
  cause?(this: void): Cause;
  readonly catalogue$: Observable<readonly OwnerDelta[]>;
  readonly expired$: Observable<Expiry>;
  readonly paused$: Observable<{ readonly forMs: number; readonly at: number }>;
  /** Emits when the worker thread has restarted. The new thread has no registrations. */
  readonly restored$: Observable<void>;
  /** Runs a check function. While this field is unset, all function checks are critical. */
  runCheck: ((run: CheckRun) => Promise<CheckRunResult>) | undefined;
}

/** The progress of the first search. `tried`: each seed has been dialled once. `met`: another member is known. */
export type SeedStage = 'searching' | 'tried' | 'met';

/** Searches for the node's cluster at its seeds. */
export interface NodeSeeder {
  readonly stats: readonly SeedStats[];
  /** Whether this node's own address is among its seeds. If so, it may be the first member of its cluster. */
  readonly isListed: boolean;
  /** Emits the name of a source whenever a member has answered at one of its addresses. */
  readonly joined$: Observable<string>;
  /** Starts the search with the node's own sources plus `more`. Needed only if the search has `isDeferred` set. */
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
  /** The tasks that run in parallel before the node leaves, when it is stopped or disposed of. */
  readonly beforeLeave: Set<BeforeLeave>;
  /** Awaited after a successful join, before `join` resolves. */
  afterJoin?: ((signal: AbortSignal | undefined) => Promise<void>) | undefined;
  /** The time at which the node was created, as returned by `processNow`. */
  readonly startedAt: number;
  /** The suffix of this process's service ids, if several processes share the node. */
  readonly idSuffix?: string;
  /** State of the registry, stored here so that the registry needs no module state. */
  registry?: unknown;
  /** The registry that is currently open. The node's DNS, Consul HTTP and RPC servers use it. */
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

/** The folder of this copy of the package. It identifies the copy, because its entry points share no module. */
const home = here?.replace(/\/(?:dist|src)\/.*$/, '') ?? '';

/**
 * The key under which a node stores its {@link NodeInternals}. All entry points of one copy of the package share it.
 */
export const internals: unique symbol = Symbol.for(`folkmoot.internals ${home}`);

/** Returns a node's internals. Throws `ERR_OPTION` if the value is not a node from this copy of the package. */
export function internalsOf(node: unknown): NodeInternals {
  if (typeof node === 'object' && node !== null && internals in node) {
    return node[internals] as NodeInternals;
  }
  throw optionError('node', node, 'Give what createNode of the same copy of folkmoot made.');
}
