/** What a simulated node needs from the world around it. */

import type { CatalogueView } from '../../catalogue/view.ts';
import type { Engine, EngineDependencies } from '../../core/engine.ts';
import type { EngineOptions } from '../../core/options.ts';
import type { Output } from '../../core/output.ts';
import type { FaultEvent } from '../fault-event.ts';
import type { CatalogueHistory } from '../invariants/catalogue-history.ts';
import type { DownReason } from './node-view.ts';
import type { Occurrence } from '../occurrence.ts';
import type { SharedWire } from '../network/shared-wire.ts';
import type { Trace } from '../tracing/trace.ts';

/** The part of an engine that the simulator uses. */
export type SimulatedEngine = Pick<
  Engine,
  'step' | 'deadline' | 'members' | 'localState' | 'checkpoint' | 'stats'
> &
  Partial<Pick<Engine, 'queueSizes'>> & {
    /** The catalogue of services, once it is open. An engine that has no catalogue may omit this property. */
    readonly catalogue?: CatalogueView | undefined;
  };

/** Creates the engine of a node. Default: Folkmoot's engine. */
export type EngineFactory = (
  options: EngineOptions,
  dependencies: EngineDependencies,
  now: number,
) => SimulatedEngine;

/**
 * The order in which a node handles input and timers after its process was paused.
 * - `draining`: input first, then timers, like a real Folkmoot node. The engine is told how long the pause was.
 * - `naive`: timers first, which is the normal order in Node.js.
 */
export type DriverStyle = 'draining' | 'naive';

/**
 * Selects the invariant checks that run after each step. With `sampled`, one node in 32 gets all checks, and the other
 * nodes get only the cheap checks.
 */
export type CheckMode = 'all' | 'sampled' | 'none';

/** The simulated world. Nodes interact with each other only through this interface. */
export interface World<Node = unknown> {
  /** Virtual milliseconds since the simulation began. */
  readonly now: number;
  readonly seed: number;
  readonly trace: Trace;
  readonly driver: DriverStyle;
  readonly checks: CheckMode;
  readonly compression: boolean;
  readonly createEngine: EngineFactory;
  /** A cache that lets nodes skip the encoding of packets. Without this cache, every packet is encoded. */
  readonly sharedWire: SharedWire | undefined;
  /** The history of each member's services. The simulator checks every node's catalogue against this history. */
  readonly catalogues: CatalogueHistory;
  /** Receives each fault as it happens. */
  readonly onFault: ((event: FaultEvent) => void) | undefined;
  /** Calls `run` at the current virtual time, after the current step. */
  plan(run: () => void): void;
  /** Called when a node stops or crashes. */
  stopped(node: Node, reason: DownReason): void;
  schedule(occurrence: Occurrence<Node>): void;
  send(node: Node, output: Extract<Output, { kind: 'send' }>): void;
  dial(node: Node, output: Extract<Output, { kind: 'exchange' }>): void;
  reply(node: Node, reply: Omit<Extract<Output, { kind: 'stream-reply' }>, 'kind'>): void;
  releaseTether(node: Node, tether: number): void;
  /** Ends the simulation by throwing an error. */
  fail(summary: string, cause?: unknown): never;
}
