/**
 * The timers of an engine, as plain values. Timers are never cancelled, so each timer carries data that shows whether
 * it is stale.
 */

import type { JoinTarget } from './input.ts';

/** The catalogue's timed tasks. `put-deadline` times out a `put-services` command. `collect` removes old tombstones. */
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
  /** The direct ack of a probe is overdue, so other members are asked to ping the target. */
  | { readonly kind: 'probe-timeout'; readonly sequence: number }
  /** A probe has reached its deadline. */
  | { readonly kind: 'probe-deadline'; readonly sequence: number }
  /** Time for the next step of a probe on demand. */
  | { readonly kind: 'demand-probe'; readonly sequence: number }
  /** A probe for another node was not answered, so a nack is due. */
  | { readonly kind: 'relay-timeout'; readonly sequence: number }
  /** A ping that the user requested was not answered. */
  | { readonly kind: 'ping-timeout'; readonly sequence: number }
  /** A suspicion has timed out. The timer is stale if the suspicion's `token` has changed. */
  | { readonly kind: 'suspicion'; readonly name: string; readonly token: number }
  /** Time to notify a suspected member directly, if the same suspicion is still running. */
  | { readonly kind: 'accusation'; readonly name: string; readonly incarnation: number }
  | { readonly kind: 'gossip' }
  /** The rate limit allows the next round of new broadcasts. */
  | { readonly kind: 'first-gossip' }
  | { readonly kind: 'push-pull' }
  /** An extra push/pull, because the cluster grows fast. */
  | { readonly kind: 'early-sync' }
  | { readonly kind: 'final-sync' }
  | { readonly kind: 'reap' }
  | { readonly kind: 'reconnect' }
  /** The broadcast of a command timed out. */
  | { readonly kind: 'command-deadline'; readonly command: number; readonly stage: string }
  /** A delegate has not answered in time. */
  | { readonly kind: 'delegate-deadline'; readonly call: number }
  /** A task of the catalogue. `put` is the id of the `put-services` command that is waiting, if any. */
  | { readonly kind: 'catalogue'; readonly task: CatalogueTask; readonly put?: number }
  /** Time to open missing tethers (idle TCP connections) and close surplus ones. */
  | { readonly kind: 'tethers' }
  /**
   * Time to connect again to a process that seems dead, or to stop waiting for another node to confirm the death. The
   * timer is stale if the check's `token` has changed.
   */
  | { readonly kind: 'death-check'; readonly name: string; readonly token: number }
  /** An address check has timed out. The timer is stale if the check has already ended. */
  | { readonly kind: 'address-check'; readonly sequence: number }
  /** Time to check the old address of a name that another address claims. Stale if `token` has changed. */
  | { readonly kind: 'name-contest'; readonly name: string; readonly token: number }
  /** Time to retry a join target, because the target still listed an earlier process of this node. */
  | { readonly kind: 'join-again'; readonly command: number; readonly target: JoinTarget }
  /** No join target has answered for a while, so more targets are dialled concurrently. */
  | { readonly kind: 'join-more'; readonly command: number }
  /** Time to check whether the waiting joins should be answered. */
  | { readonly kind: 'join-batch' }
  /** Time to send the delayed join intent, because the burst of joins is probably over. */
  | { readonly kind: 'join-intent' }
  /** A query has timed out. */
  | { readonly kind: 'query-deadline'; readonly query: number };
