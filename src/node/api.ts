/** The public interface of a running node, as `createNode` returns it. */

import type { Observable } from 'rxjs';

import type { Journal } from '../journal/journal.ts';
import type { LocalNodeState } from '../machines/local-machine.ts';
import type { Address } from '../model/addresses/address.ts';
import type { Member } from '../model/members/member.ts';
import type { StatusChange } from '../model/members/status-change.ts';
import type { MemberEvent, SuspicionEvent } from '../streams/member-events.ts';
import type { StateObservable } from '../streams/state-observable.ts';
import type { RuntimeStats } from '../workers/runtime.ts';
import type { WaitOptions } from './abort.ts';
import type { CloseReason } from './close-reason.ts';
import type { Follower, Following, FollowOptions } from './follow.ts';
import type { FailedAddress, SeedStats } from './joining/join-reports.ts';
import type { MessageStats } from './messaging/inbox.ts';
import type { Messaging } from './messaging/messaging.ts';
import type { ObservingApi } from './observing/observing.ts';
import type { TagsInput } from './options/option-values.ts';

export type { CloseReason };

export type { FailedAddress, SeedStats, WaitOptions };

/** The options of `node.join`. */
export interface JoinOptions extends WaitOptions {
  /** Whether to skip the user events that were sent before the join. Default `false`, as in Serf. */
  readonly ignoreOld?: boolean | undefined;
}

/** The options of `node.forceLeave`. */
export interface ForceLeaveOptions extends WaitOptions {
  /** Whether to remove the member at once, instead of listing it as `left` for a day. Default `false`. */
  readonly prune?: boolean | undefined;
}

/** The options of `node.stop`, `registry.stop` and `(await registry.serve(…)).stop`. */
export interface StopOptions {
  /** Maximum time for the whole stop, in milliseconds. Default 25,000. */
  readonly timeoutMs?: number | undefined;
}

/** The result of `node.join`. */
export interface JoinResult {
  /** The addresses of the other nodes that answered, in the order of their answers. Empty if no other node answered. */
  readonly joined: readonly Address[];
  /** The addresses that could not be resolved or joined. */
  readonly failures: readonly FailedAddress[];
}

/** The result of `node.leave`. */
export interface LeaveResult {
  /** Whether the leave message was gossiped the planned number of times within `broadcastTimeoutMs`. */
  readonly complete: boolean;
}

/** A read-only view of the journal of recent membership changes. `base` is the member list before those changes. */
export interface JournalView extends Pick<
  Journal,
  'lastIndex' | 'base' | 'entries' | 'since' | 'about' | 'replay'
> {
  /** @internal It is optional, so that a node of the published type, which lacks it, fits this type. */
  readonly baseStarts?: Journal['baseStarts'];
}

/** Statistics of the running node. Counters never decrease. */
export interface NodeStats extends RuntimeStats, MessageStats {
  readonly state: LocalNodeState;
  /** Whether the node has an encryption key. */
  readonly encrypted: boolean;
  readonly isReady: boolean;
  /** Whether the machine has lost the IP address that the node advertises. */
  readonly isAddressGone: boolean;
  /** The statistics of each source of seed addresses, such as a host name or a provider. */
  readonly seeds: readonly SeedStats[];
}

/**
 * A running node of the cluster, as `createNode` returns it.
 *
 * When the node is leaving, has left or is shut down, its commands reject with `ERR_STATE`. After a fatal error
 * (`ERR_NAME_CONFLICT` or `ERR_WORKER`), they reject with that error instead. `stop` and `shutdown` work in any state.
 */
export interface FolkmootNode extends Messaging, ObservingApi, AsyncDisposable {
  /** The name of this node. */
  readonly name: string;
  /** The advertised address, at which other members reach this node. */
  readonly address: Address;
  /** The address on which this node listens, with the actual port if port 0 was requested. */
  readonly bound: Address;
  /**
   * All members by name, in any status, including this node. The map is live: it changes just before `member$` emits.
   * The member objects are immutable, so each change creates a new object.
   */
  readonly members: ReadonlyMap<string, Member>;
  /**
   * Emits all members on subscription, and again after each batch of changes. The value is a frozen array in the order
   * of `members`. If a member has not changed, the new array contains the same member object. Completes at shutdown.
   *
   * In React: `useSyncExternalStore(members$.onChange, members$.getSnapshot, members$.getSnapshot)`.
   */
  readonly members$: StateObservable<readonly Member[]>;
  /** The member record of this node. */
  readonly local: Member;
  /**
   * Emits Serf's member events: `member-join`, `member-leave`, `member-failed`, `member-update` and `member-reap`. Past
   * events are not replayed. To see every change, read `members` and subscribe in the same tick. Completes at shutdown.
   *
   * @example
   * ```ts
   * node.member$.subscribe(({ kind, members }) => {
   *   for (const { name } of members) console.log(kind, name);
   * });
   * ```
   */
  readonly member$: Observable<MemberEvent>;
  /**
   * Emits each change of a member's status, just before `member$` emits. The status `none` means that the member is not
   * in the member list. Completes at shutdown.
   */
  readonly status$: Observable<StatusChange>;
  /** Emits when a member is suspected of failure, and when a suspicion is refuted. Most suspicions are refuted. */
  readonly suspicion$: Observable<SuspicionEvent>;
  /** The journal of the latest membership changes, each with its cause. It has at most `journalEntriesMax` entries. */
  readonly journal: JournalView;
  /** Emits the state of this node on subscription, and after each change. Completes after `'shutdown'`. */
  readonly state$: Observable<LocalNodeState>;
  /** The current state of this node. */
  readonly state: LocalNodeState;
  /** Resolves when the node is shut down, for whatever reason. Never rejects. */
  readonly closed: Promise<CloseReason>;
  /**
   * Whether this node knows its cluster. While the value is `false`, `members` might be incomplete.
   *
   * A node is ready when two conditions are both met. First, it has joined a cluster, or has tried all seeds and found
   * that it is the first member. Second, it knows `minMembers` live members. A node with no seeds, no snapshot and no
   * `minMembers` is ready at once. The value stays `true` after the node has left, so read `state` to detect a leave.
   * It becomes `false` if an error ends the node.
   */
  readonly isReady: boolean;

  /**
   * Resolves when {@link isReady} becomes `true`.
   *
   * @throws FolkmootError `ERR_STATE` if the node shuts down first, or the error that has ended the node.
   */
  ready(options?: WaitOptions): Promise<void>;
  /**
   * Tries once to join the cluster of the nodes at `addresses`. To keep trying, use the option `seeds` instead.
   *
   * An address is `host`, `host:port`, `[v6]:port`, a bare IPv6 address or an SRV name, with an optional prefix
   * `nodename/`. The default port is this node's own port, or 8301 with the option `consul`. The node tries every IP
   * address of every name. It skips its own addresses, so all machines can use the same list.
   *
   * Resolves if at least one node answered. If no node answered but the list contains this node, the call also
   * resolves, with an empty `joined`: this node may be the first member. If a registry is open, the call also waits
   * until the cluster's services have arrived.
   *
   * @throws FolkmootError `ERR_JOIN` if no node answered and the list does not contain this node. The error's
   * `details.failures` has a {@link FailedAddress} for each address.
   * `ERR_OPTION` if an address is invalid. In that case, the node tries none of the addresses.
   */
  join(addresses: readonly string[], options?: JoinOptions): Promise<JoinResult>;
  /**
   * Calls `follower` once for every member except this node, including members that join later. `follower` gets an
   * abort signal. The signal fires when that member fails or leaves, or when this node leaves. `follower` is called
   * again if the member's address changes, but not after a restart that the cluster never noticed. If `follower` throws,
   * it is retried with back-off.
   */
  follow(follower: Follower<Member>, options?: FollowOptions): Following<Member>;
  /**
   * Leaves the cluster gracefully by broadcasting a leave message. The node keeps running until `shutdown` is called.
   * Resolves when the message has been broadcast. The wait is at most `2 × broadcastTimeoutMs + leavePropagateDelayMs`.
   * Further calls wait for the same leave.
   */
  leave(options?: WaitOptions): Promise<LeaveResult>;
  /**
   * Stops gracefully: drains and closes the servers of `registry.serve`, leaves the cluster, and shuts down. If a step
   * fails or takes too long, `stop` logs the problem and continues. Further calls wait for the same stop.
   *
   * `stop` is faster than `leave()` if it can notify every member directly. In that case, it does not wait for gossip.
   */
  stop(options?: StopOptions): Promise<void>;
  /** Stops at once, without leaving the cluster. Other members report the node as failed. A second call is safe. */
  shutdown(): Promise<void>;
  /**
   * Changes the status of a failed member to `left`. If the member is in fact alive, it refutes the leave and stays. If
   * the name is unknown, the result has `known: false`, but the leave message is still broadcast, as in Serf.
   *
   * @throws FolkmootError `ERR_TIMEOUT` if the message was not sent within `broadcastTimeoutMs`.
   */
  forceLeave(name: string, options?: ForceLeaveOptions): Promise<{ readonly known: boolean }>;
  /**
   * Replaces all tags of this node, and resolves when the update has been broadcast. The registry's tag `rg` and the
   * tags from the option `consul` cannot be changed or removed.
   *
   * @throws FolkmootError `ERR_TAGS_SIZE` if the encoded tags are larger than 512 bytes. The old tags stay in effect.
   * `ERR_TIMEOUT` if the update was not sent within `broadcastTimeoutMs`. The new tags take effect despite the timeout.
   */
  setTags(tags: TagsInput, options?: WaitOptions): Promise<void>;
  /** Returns statistics about the protocol, the sockets, the seeds and the input that was dropped. */
  stats(): Promise<NodeStats>;
  /** Prevents the process from exiting while the node runs. This is the default, so call `ref` only to undo `unref`. */
  ref(): void;
  /** Lets the process exit while the node is running. A pending command still keeps the process alive. */
  unref(): void;
  /** Like `stop`, but also waits until gossip has finished spreading the leave. Does not reject if the leave fails. */
  [Symbol.asyncDispose](): Promise<void>;
}
