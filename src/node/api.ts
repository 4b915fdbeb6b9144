/** The public interface of a running node, as `createNode` returns it. */

import type { Observable } from 'rxjs';

import type { Journal } from '../diagnostics/journal/journal.ts';
import type { LocalNodeState } from '../machines/local-machine.ts';
import type { Address } from '../model/address.ts';
import type { FolkmootError } from '../model/error.ts';
import type { Member } from '../model/member.ts';
import type { StatusChange } from '../model/status-change.ts';
import type { MemberEvent, SuspicionEvent } from '../streams/member-events.ts';
import type { StateObservable } from '../streams/state-observable.ts';
import type { RuntimeStats } from '../workers/runtime.ts';
import type { WaitOptions } from './abort.ts';
import type { Follower, Following, FollowOptions } from './follow.ts';
import type { FailedAddress, SeedStats } from './join-reports.ts';
import type { MessageStats } from './inbox.ts';
import type { Messaging } from './messaging.ts';
import type { ObservingApi } from './observing.ts';
import type { TagsInput } from './option-values.ts';

/** Why a node is shut down. */
export type CloseReason =
  /** By `shutdown()` or disposal; `hasLeft`: whether the node had left the cluster before. */
  | { readonly kind: 'shutdown'; readonly hasLeft: boolean }
  /** By a fatal error: `ERR_NAME_CONFLICT` or `ERR_WORKER`. */
  | { readonly kind: 'failed'; readonly error: FolkmootError };

export type { FailedAddress, SeedStats, WaitOptions };

export interface JoinOptions extends WaitOptions {
  /** Ignore user events from before the join. Default false, as in Serf. */
  readonly ignoreOld?: boolean | undefined;
}

export interface ForceLeaveOptions extends WaitOptions {
  /** Remove the member at once, instead of listing it as left for a day. Default false. */
  readonly prune?: boolean | undefined;
}

export interface StopOptions {
  /** The longest time that the whole stop may take. Default 25,000. */
  readonly timeoutMs?: number | undefined;
}

export interface JoinResult {
  /**
   * The addresses of the other nodes that answered, in the order of their answers; several are tried at once.
   * Empty if no node but this one was reached.
   */
  readonly joined: readonly Address[];
  readonly failures: readonly FailedAddress[];
}

/**
 * The result of a leave. `complete`: whether the leave message was retransmitted as often as planned, and not
 * cut short by `broadcastTimeoutMs`.
 */
export interface LeaveResult {
  readonly complete: boolean;
}

/** A read-only view of the journal: the latest facts, and the members as they were before them (`base`). */
export type JournalView = Pick<
  Journal,
  'lastIndex' | 'base' | 'entries' | 'since' | 'about' | 'replay'
>;

/** Statistics of the running node. Counters never decrease. */
export interface NodeStats extends RuntimeStats, MessageStats {
  readonly state: LocalNodeState;
  readonly encrypted: boolean;
  readonly isReady: boolean;
  /** Whether the machine has lost the IP address that the node advertises. */
  readonly isAddressGone: boolean;
  readonly seeds: readonly SeedStats[];
}

/**
 * A node of the cluster. All commands but `shutdown` reject with `ERR_STATE` once the node is leaving, has
 * left or is shut down, and with `ERR_NAME_CONFLICT` or `ERR_WORKER` if one of these errors ended it.
 */
export interface FolkmootNode extends Messaging, ObservingApi, AsyncDisposable {
  readonly name: string;
  /** The advertised address, at which other members reach this node. */
  readonly address: Address;
  /** The address on which this node listens, with the actual port if port 0 was requested. */
  readonly bound: Address;
  /**
   * Every member by name, in any status, including this node. Always current: it is updated synchronously,
   * just before `member$` emits. Members are immutable; a change creates a new object.
   */
  readonly members: ReadonlyMap<string, Member>;
  /**
   * The same as an observable state: each subscriber gets the current members at once, then each new state,
   * once per batch of changes. The value is a frozen array in the order of `members`. A member that did not
   * change remains the same object, and so does the array while nothing changes. Completes at shutdown.
   *
   * React: `useSyncExternalStore(members$.onChange, members$.getSnapshot, members$.getSnapshot)`.
   */
  readonly members$: StateObservable<readonly Member[]>;
  /** The member record of this node. */
  readonly local: Member;
  /**
   * Changes of the membership from now on: Serf's member-join, member-leave, member-failed, member-update and
   * member-reap. To start from the current state, read `members` first: both are updated synchronously, so no
   * change is missed in between. Completes at shutdown.
   */
  readonly member$: Observable<MemberEvent>;
  /**
   * Every change of a member's status from now on: alive, suspect, leaving, left, failed, and `none` for a
   * node that is not a member yet, or no longer. Emits right before `member$`. Completes at shutdown.
   */
  readonly status$: Observable<StatusChange>;
  /** Suspicions of members, and their refutations. Most suspicions are refuted. */
  readonly suspicion$: Observable<SuspicionEvent>;
  /** The latest facts, each with its cause. At most `journalEntriesMax`. */
  readonly journal: JournalView;
  /** The lifecycle state of this node: the current one first, then each change. Completes after `'shutdown'`. */
  readonly state$: Observable<LocalNodeState>;
  readonly state: LocalNodeState;
  /** Resolves when the node is shut down, for whatever reason. Never rejects. */
  readonly closed: Promise<CloseReason>;
  /**
   * Whether this node knows its cluster: it has joined, or its seeds and its snapshot were tried and it is the
   * first, and there are `minMembers`. Until then, a member that is missing in `members` may well exist. A node
   * without these options is ready at once. It stays ready when it leaves: see `state` for that.
   */
  readonly isReady: boolean;

  /**
   * Resolves when the node is ready ({@link isReady}).
   *
   * @throws FolkmootError `ERR_STATE` if the node is shut down before that.
   */
  ready(options?: WaitOptions): Promise<void>;
  /**
   * Joins the cluster of the nodes at `addresses`: `host`, `host:port`, `[v6]:port`, a bare IPv6 address or
   * an SRV name, each optionally prefixed by `nodename/`; the default port is this node's own, or Consul's with the option `consul`. All addresses are tried,
   * including every address of a host name, except this node's own, so that all machines can use the same
   * list. Resolves if at least one node answered. If the list contains this node and no other node answered,
   * it resolves with an empty `joined`, because this may be the first node of its cluster. It tries once:
   * the option `seeds` goes on trying. With an open registry, it also waits for the cluster's services.
   *
   * @throws FolkmootError `ERR_JOIN` if no node answered and this node is not on the list: `details.failures`
   *   has a {@link FailedAddress} for each address. `ERR_OPTION` for a text that is not an address; then none
   *   was tried.
   */
  join(addresses: readonly string[], options?: JoinOptions): Promise<JoinResult>;
  /**
   * Calls `follower` once for each other member, now and whenever one joins. Its signal is aborted when that member
   * has failed or left, and when this node leaves. It is called again when the member's address changes, and with
   * back-off after it has thrown.
   */
  follow(follower: Follower<Member>, options?: FollowOptions): Following<Member>;
  /**
   * Leaves the cluster gracefully, by broadcasting a leave message. The node still answers until it is shut
   * down. Resolves when the message has spread, at the latest after twice `broadcastTimeoutMs` plus
   * `leavePropagateDelayMs`. Further calls wait for the same leave.
   */
  leave(options?: WaitOptions): Promise<LeaveResult>;
  /**
   * Stops gracefully and quickly: drains and closes what `registry.serve` serves, leaves the cluster, and shuts
   * down. Unlike `leave`, it does not stay for the gossip after it has told every member directly. Further calls
   * wait for the same stop. A step that fails or takes too long is logged, and the stop goes on.
   */
  stop(options?: StopOptions): Promise<void>;
  /** Stops at once, without leaving the cluster: to the other members it looks like a crash. Idempotent. */
  shutdown(): Promise<void>;
  /**
   * Changes the status of a failed member to left. A member that is alive refutes this by itself. `known`:
   * whether there is a member of this name; if not, the leave message is broadcast all the same, as in Serf.
   *
   * @throws FolkmootError `ERR_TIMEOUT` if the message was not sent within `broadcastTimeoutMs`.
   */
  forceLeave(name: string, options?: ForceLeaveOptions): Promise<{ readonly known: boolean }>;
  /**
   * Replaces all tags, and resolves when the update has been broadcast. On a node with a registry, the tag
   * `rg` belongs to the registry and cannot be changed here; with the option `consul`, its tags stay.
   *
   * @throws FolkmootError `ERR_TAGS_SIZE` if the tags take more than 512 bytes encoded: nothing was changed.
   *   `ERR_TIMEOUT` if the update was not sent within `broadcastTimeoutMs`: the tags are changed all the
   *   same.
   */
  setTags(tags: TagsInput, options?: WaitOptions): Promise<void>;
  /** Statistics of the protocol, the sockets and the codec. */
  stats(): Promise<NodeStats>;
  /**
   * Lets the node keep the process alive, which is the default; `unref` turns this off. A running command
   * always keeps the process alive.
   */
  ref(): void;
  unref(): void;
  /**
   * As `stop`, but stays as long as `leave` does. Idempotent; concurrent calls share one promise. Does not reject
   * if the leave fails.
   */
  [Symbol.asyncDispose](): Promise<void>;
}
