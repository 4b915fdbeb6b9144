/** Runs a user's function (a "follower") once for each peer, and aborts the call when the peer goes away. */

import { backOffMs } from '../utils/back-off.ts';
import { optionError } from '../options/option-error.ts';
import { inBackground } from '../system/requests/background.ts';
import { admitSignal } from './abort.ts';
import type { NodeLogger } from './logger.ts';

/**
 * What `follow` runs for each peer: a function, or a {@link PeerHandler}. `signal` is aborted when the peer goes away,
 * when the peer's address changes, and when `follow` is stopped. If the function throws, `signal` is aborted, and the
 * call is retried with back-off.
 */
export type Follower<Peer> = ((peer: Peer, signal: AbortSignal) => unknown) | PeerHandler<Peer>;

/** An argument for `follow` that has separate functions for the arrival and the departure of a peer. */
export interface PeerHandler<Peer> {
  /** Called for each peer. See {@link Follower} for when `signal` is aborted, and when the call is retried. */
  join(peer: Peer, signal: AbortSignal): unknown;
  /**
   * Called when a peer goes away. It is not called if `join` has thrown for that peer, but it can run while `join` is
   * pending. If the peer comes back, the next call of `join` waits until `leave` has finished.
   */
  leave(peer: Peer): unknown;
}

/** The options of `node.follow`. */
export interface FollowOptions {
  /** Aborting this signal has the same effect as calling `stop` on the result of `follow`. */
  readonly signal?: AbortSignal | undefined;
}

/** The handle that `follow` returns. Disposing of it calls `stop`. */
export interface Following<Peer> extends AsyncDisposable {
  /** The peers that are currently followed. */
  readonly peers: readonly Peer[];
  /** Stops following. Aborts each peer's signal, and waits for all `leave` handlers to finish. Never rejects. */
  stop(): Promise<void>;
}

const retries = { firstMs: 100, maxMs: 5_000 };

/** How long the user's function must run to count as stable. A failure after a stable run resets the back-off. */
const workedAfterMs = 10_000;

/**
 * The number of consecutive failures that triggers the first warning. A few failures are normal when a peer shuts down,
 * because the peer's connections close before the cluster learns that the peer has left.
 */
const firstWarnedFailure = 3;
const warnEveryFailures = 60;

interface Run<Peer> {
  /** The latest state of the peer. It is passed to the next call of the user's function. */
  peer: Peer;
  readonly location: string;
  failures: number;
  /** The latest call, running or finished. `undefined` before the first call, and while a retry is pending. */
  call: { readonly peer: Peer; readonly controller: AbortController } | undefined;
  retry: NodeJS.Timeout | undefined;
}

export class Followers<Peer> implements Following<Peer> {
  readonly #handler: PeerHandler<Peer>;
  readonly #log: NodeLogger;
  readonly #runs = new Map<string, Run<Peer>>();
  readonly #leaves = new Map<string, Promise<void>>();
  readonly #stopped = new AbortController();

  /** Throws `ERR_OPTION` if `follower` is invalid. If `signal` is already aborted, throws its abort reason. */
  constructor(follower: Follower<Peer>, { signal }: FollowOptions, log: NodeLogger) {
    this.#handler = handlerOf(follower);
    this.#log = log;
    admitSignal(signal);
    signal?.addEventListener('abort', () => void this.stop(), { signal: this.#stopped.signal });
  }

  get peers(): readonly Peer[] {
    return Array.from(this.#runs.values(), ({ peer }) => peer);
  }

  /** Registers `cleanUp` to run on `stop`. If `stop` has already been called, `cleanUp` runs at once. */
  onStop(cleanUp: () => void): void {
    const { signal } = this.#stopped;
    if (signal.aborted) cleanUp();
    else signal.addEventListener('abort', cleanUp);
  }

  /** Calls the user's function for a new peer. A known peer with a new `location` is removed and added again. */
  present(key: string, location: string, peer: Peer): void {
    if (this.#stopped.signal.aborted) return;
    const known = this.#runs.get(key);
    if (known?.location === location) {
      known.peer = peer;
      return;
    }
    this.gone(key);
    const run: Run<Peer> = { peer, location, failures: 0, call: undefined, retry: undefined };
    this.#runs.set(key, run);
    void inBackground(() => this.#call(key, run)); // Never rejects.
  }

  gone(key: string): void {
    const run = this.#runs.get(key);
    if (run === undefined) return;
    this.#runs.delete(key);
    clearTimeout(run.retry);
    if (run.call === undefined) return;
    const { peer, controller } = run.call;
    controller.abort();
    const leaving = this.#leave(key, peer).then(() => void this.#leaves.delete(key));
    this.#leaves.set(key, leaving);
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    for (const key of this.#runs.keys()) this.gone(key);
    await Promise.all(this.#leaves.values());
  }

  async [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #call(key: string, run: Run<Peer>): Promise<void> {
    await this.#leaves.get(key);
    if (this.#runs.get(key) !== run) return;
    const { peer } = run;
    const controller = new AbortController();
    const beganAt = performance.now();
    run.call = { peer, controller };
    try {
      await this.#handler.join(peer, controller.signal);
    } catch (error) {
      if (controller.signal.aborted) return;
      run.call = undefined;
      run.failures = performance.now() - beganAt < workedAfterMs ? run.failures + 1 : 1;
      this.#retry(key, run, error);
      controller.abort();
    }
  }

  #retry(key: string, run: Run<Peer>, error: unknown): void {
    const { failures } = run;
    const isWarned = failures % warnEveryFailures === firstWarnedFailure;
    const fields = { peer: key, failures, err: error };
    this.#log[isWarned ? 'warn' : 'debug'](fields, 'following a peer failed; trying again');
    const delayMs = backOffMs(failures, retries, Math.random);
    run.retry = setTimeout(() => void this.#call(key, run), delayMs).unref();
  }

  async #leave(key: string, peer: Peer): Promise<void> {
    try {
      await this.#handler.leave(peer);
    } catch (error) {
      this.#log.warn({ peer: key, err: error }, 'the leave handler of a peer failed');
    }
  }
}

function handlerOf<Peer>(follower: Follower<Peer>): PeerHandler<Peer> {
  if (typeof follower === 'function') return { join: follower, leave: () => undefined };
  if (typeof follower?.join === 'function' && typeof follower.leave === 'function') return follower;
  const remedy = 'Give a function (peer, signal), or an object with the functions join and leave.';
  throw optionError('follower', follower, remedy);
}
