/**
 * The timers of an engine, as plain values. A timer cannot be cancelled, so each one carries data that shows whether
 * it is stale.
 */

import type { PingPurpose } from './detection/pending-pings.ts';
import type { JoinTarget } from './input.ts';

/**
 * The timed tasks of the service catalogue. `put-deadline` is the timeout of a `put-services` command, which waits for
 * gossip to spread its change. `collect` removes old records of deleted services.
 */
export type CatalogueTask =
  | 'push'
  | 'first-push'
  | 'digest'
  | 'early-digest'
  | 'pull'
  | 'catch-up'
  | 'publish'
  | 'put-deadline'
  | 'collect';

export type Timer =
  /** Time to probe the next member. */
  | { readonly kind: 'probe' }
  /** Time for the next step of a pending ping ({@link ./detection/pending-pings.ts}). */
  | { readonly kind: 'ping'; readonly sequence: number; readonly purpose?: PingPurpose }
  /** A suspicion has timed out. The timer is stale if `token` does not match the current suspicion. */
  | { readonly kind: 'suspicion'; readonly name: string; readonly token: number }
  /** Time to verify that a suspected member is silent. Ignored if the suspicion has ended. */
  | { readonly kind: 'verify-suspect'; readonly name: string; readonly incarnation: number }
  /** Time for the next step of a roll call. */
  | { readonly kind: 'roll-call' }
  /** Time to repeat the accusation of a member that missed a roll call at the time `since`. */
  | {
      readonly kind: 'absence';
      readonly name: string;
      readonly since: number;
      readonly relays: readonly string[];
      readonly repeats: number;
    }
  /** Time to refute a leave intent about this node. */
  | { readonly kind: 'refute-leave' }
  | { readonly kind: 'gossip' }
  /** Time to send the new broadcasts that the rate limit has delayed. */
  | { readonly kind: 'first-gossip' }
  | { readonly kind: 'push-pull' }
  /** Time for an extra push/pull, because the cluster grows fast. */
  | { readonly kind: 'early-sync' }
  | { readonly kind: 'final-sync' }
  /** Time for an extra push/pull, if user events are still missing. */
  | { readonly kind: 'event-gap' }
  /** The early events have waited long enough for the other seeds. */
  | { readonly kind: 'early-events' }
  /** Time for a push/pull with the node that has pinged this node, if this node still knows nobody. */
  | { readonly kind: 'rejoin' }
  | { readonly kind: 'reap' }
  | { readonly kind: 'reconnect' }
  /** The broadcast of a command timed out. */
  | { readonly kind: 'command-deadline'; readonly command: number; readonly stage: string }
  /** A delegate has not answered in time. */
  | { readonly kind: 'delegate-deadline'; readonly call: number }
  /** Time for a task of the service catalogue. `put` is the id of the waiting `put-services` command, if any. */
  | { readonly kind: 'catalogue'; readonly task: CatalogueTask; readonly put?: number }
  /** Time to open missing tethers and close surplus ones. */
  | { readonly kind: 'tethers' }
  /** Time for the next round of the check of a group that may have ended. */
  | { readonly kind: 'group-check' }
  /** Time to ping one of the members that such a check has declared failed. */
  | { readonly kind: 'group-reconnect' }
  /** Time to send the recent verdicts on dead processes to the other members. */
  | { readonly kind: 'recent-deaths' }
  /** Time to check the old address of a member that has a new address. The timer is stale if `token` has changed. */
  | { readonly kind: 'name-contest'; readonly name: string; readonly token: number }
  /** Time to retry a join. The last attempt found another member with this node's name, but that member seems dead. */
  | { readonly kind: 'join-again'; readonly command: number; readonly target: JoinTarget }
  /** No join target has answered for a while, so more targets are dialled concurrently. */
  | { readonly kind: 'join-more'; readonly command: number }
  /** Some join requests are waiting in a batch. Time to answer them, or to wait longer for more requests. */
  | { readonly kind: 'join-batch' }
  /** Time to send the delayed join intent, because the burst of joins is probably over. */
  | { readonly kind: 'join-intent' }
  /** A query has timed out. */
  | { readonly kind: 'query-deadline'; readonly query: number };
