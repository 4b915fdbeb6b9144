/** The read-only view of a simulated node. */

import type { CatalogueView } from '../../catalogue/view.ts';
import type { EngineStats } from '../../core/engine-stats.ts';
import type { LocalState } from '../../core/engine.ts';
import type { Address } from '../../model/addresses/address.ts';
import type { Member, MemberStatus } from '../../model/members/member.ts';
import type { DisposableFunction } from '../../utils/disposable-function.ts';
import type { SimulatedEventListener } from './event-log.ts';
import type { UserOutputListener } from './user-output.ts';
import type { SimulatedEvent, SimulatedEventKind } from './member-event.ts';

/**
 * Why a node is not running.
 * - `host-down`: the machine is off, so connections time out instead of being refused.
 * - `thread-lost`: only the worker thread has died, and the port stays open.
 * - `name-lost`: the node lost a name conflict.
 */
export type DownReason =
  'not-started' | 'crashed' | 'thread-lost' | 'host-down' | 'stopped' | 'name-lost';

/** Returns the encoded health check results for the service `id` of this node, or `null` if the id is unknown. */
export type OutputsListener = (id: string) => Uint8Array | null;

/** The state of one simulated node, and what it knows of the cluster. */
export interface NodeView {
  /** The node's id in the simulation. Ids are unique, but two nodes may have the same name. */
  readonly id: string;
  readonly name: string;
  readonly address: Address;
  readonly isUp: boolean;
  readonly isPaused: boolean;
  /** Why the node is not running, or `undefined` if it is running. */
  readonly downReason: DownReason | undefined;
  readonly localState: LocalState;
  /**
   * All nodes that this node knows. Nodes that only the SWIM layer knows have `memberState: 'none'`.
   * If this node is down, the map keeps its last contents.
   */
  readonly members: ReadonlyMap<string, Member>;
  /** The services of all members, as this node knows them. `undefined` until the node's registry is open. */
  readonly catalogue: CatalogueView | undefined;
  /** The status of a member as this node sees it, or `undefined` for an unknown name. */
  statusOf(name: string): MemberStatus | undefined;
  stats(): EngineStats;
  /** The last member events, oldest first. */
  readonly events: readonly SimulatedEvent[];
  /** The total number of events of this kind. */
  eventCount(kind: SimulatedEventKind): number;
  /** Calls `listener` with each future member event. Returns a function that unsubscribes. */
  onEvent(listener: SimulatedEventListener): DisposableFunction;
  /** Subscribes to user events, queries, query responses and service changes. Returns a function that unsubscribes. */
  onOutput(listener: UserOutputListener): DisposableFunction;
  /** Sets the function that supplies the health check results of this node's services. Default: no function. */
  answerOutputs(listener: OutputsListener | undefined): void;
}
