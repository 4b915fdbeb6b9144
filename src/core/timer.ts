/**
 * The timers of an engine, as plain values. Timers are never cancelled, so each carries the data that shows whether it
 * is stale.
 */

import type { JoinTarget } from './input.ts';

/**
 * The timed tasks of the catalogue. `put-deadline` is the timeout of a change, and `collect` removes old tombstones.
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
  /** The direct ack of a probe is overdue: ask others. */
  | { readonly kind: 'probe-timeout'; readonly sequence: number }
  /** The time of a probe is over. */
  | { readonly kind: 'probe-deadline'; readonly sequence: number }
  /** Time for the next step of a probe on demand. */
  | { readonly kind: 'demand-probe'; readonly sequence: number }
  /** A probe on behalf of another node was not answered: send a nack. */
  | { readonly kind: 'relay-timeout'; readonly sequence: number }
  /** A ping of the user was not answered. */
  | { readonly kind: 'ping-timeout'; readonly sequence: number }
  /** A suspicion timed out, unless its `token` has changed since. */
  | { readonly kind: 'suspicion'; readonly name: string; readonly token: number }
  /** Time to tell a suspect that it is suspected, if the same suspicion is still running. */
  | { readonly kind: 'accusation'; readonly name: string; readonly incarnation: number }
  | { readonly kind: 'gossip' }
  /** The next round of never-sent broadcasts is allowed now. */
  | { readonly kind: 'first-gossip' }
  | { readonly kind: 'push-pull' }
  /** An extra push/pull, because the cluster grows fast. */
  | { readonly kind: 'early-sync' }
  | { readonly kind: 'final-sync' }
  | { readonly kind: 'reap' }
  | { readonly kind: 'reconnect' }
  /** The broadcast of a command timed out. */
  | { readonly kind: 'command-deadline'; readonly command: number; readonly stage: string }
  /** No verdict came in time. */
  | { readonly kind: 'delegate-deadline'; readonly call: number }
  /** A task of the catalogue. `put`: the id of the command that waits for its change to spread. */
  | { readonly kind: 'catalogue'; readonly task: CatalogueTask; readonly put?: number }
  /** Time to review the tethers. */
  | { readonly kind: 'tethers' }
  /**
   * Time for the next attempt to reach a process that seems dead, or to stop waiting for another witness. Stale if the
   * check's `token` has changed.
   */
  | { readonly kind: 'death-check'; readonly name: string; readonly token: number }
  /** The time of an address check is over, if it is still running. */
  | { readonly kind: 'address-check'; readonly sequence: number }
  /**
   * Time to check the current holder of a contested name, unless the contest's `token` has changed
   * since.
   */
  | { readonly kind: 'name-contest'; readonly name: string; readonly token: number }
  /**
   * Time to contact a target of a join again, because an earlier process of this node was still
   * known there.
   */
  | { readonly kind: 'join-again'; readonly command: number; readonly target: JoinTarget }
  /** The targets of a join have been silent for a while: try more of them at once. */
  | { readonly kind: 'join-more'; readonly command: number }
  /** Time to check whether the waiting joins should be answered. */
  | { readonly kind: 'join-batch' }
  /** The burst in which this node has joined is probably over. */
  | { readonly kind: 'join-intent' }
  /** The time of a query is over. */
  | { readonly kind: 'query-deadline'; readonly query: number };
