/** Tracks the servers and followers that run on a registry, and stops them in the right order. */

import { optionError } from '../model/option-error.ts';
import type { FolkmootNode, StopOptions } from '../node/api.ts';
import { internalsOf } from '../node/internals.ts';
import { silentLogger } from '../node/logger.ts';
import type { NodeLogger } from '../node/logger.ts';
import { stopTimeoutOf, windDown } from '../node/stopping.ts';
import type { ServiceInput } from '../registry/service-options.ts';

/** `ready`, or the reason why a server should not get requests. */
export type ServingStatus = 'ready' | 'starting' | 'critical' | 'maintenance' | 'stopping';

export interface RunningServer {
  readonly status: ServingStatus;
  /** Drains, closes and deregisters. Cuts this short when `deadline` is aborted. Never rejects. */
  stopBy(deadline: AbortSignal): Promise<void>;
}

interface RunningFollower {
  stop(): Promise<void>;
}

export interface LifetimeParts {
  readonly log?: NodeLogger | undefined;
  /** The registry's node, if it uses gossip. The node stops together with the registry. */
  readonly node?: Pick<FolkmootNode, 'state' | 'stop'> | undefined;
  /** Throws if the registry would refuse the service. */
  judge(this: void, input: ServiceInput): void;
  close(this: void): Promise<void>;
}

/** The property of a registry that holds its lifetimes. A dual registry has one for each of its two registries. */
export const lifetimes: unique symbol = Symbol.for('folkmoot.lifetimes');

/** Returns the lifetimes of a registry. For any other value, such as a mock registry, the array is empty. */
export function lifetimesOf(registry: unknown): readonly Lifetime[] {
  const isOurs = typeof registry === 'object' && registry !== null && lifetimes in registry;
  return isOurs ? (registry[lifetimes] as readonly Lifetime[]) : [];
}

/** Returns the lifetime of a registry. For a dual registry, it is that of the `read` registry. */
export function lifetimeOf(registry: unknown): Lifetime {
  const [lifetime] = lifetimesOf(registry);
  if (lifetime !== undefined) return lifetime;
  throw optionError('registry', registry, 'Give the result of createRegistry.');
}

export class Lifetime {
  readonly log: NodeLogger;
  readonly judge: LifetimeParts['judge'];
  readonly #parts: LifetimeParts;
  readonly #servers = new Set<RunningServer>();
  readonly #followers = new Set<RunningFollower>();
  #stop: Promise<void> | undefined;
  #isStopping = false;
  #isClosed = false;

  constructor(parts: LifetimeParts) {
    this.#parts = parts;
    this.log = parts.log ?? silentLogger;
    this.judge = parts.judge;
  }

  /** Whether the registry or its node is stopping or has stopped. New servers and followers are then refused. */
  get isOver(): boolean {
    const state = this.#parts.node?.state ?? 'alive';
    return this.#isStopping || this.#isClosed || (state !== 'alive' && state !== 'restarting');
  }

  /** `ready` if all servers are ready. Otherwise, the status of the first server that is not. */
  get status(): ServingStatus {
    if (this.isOver) return 'stopping';
    return [...this.#servers].find(({ status }) => status !== 'ready')?.status ?? 'ready';
  }

  /** Returns a function that removes the server again. */
  addServer(server: RunningServer): () => void {
    return this.#add(this.#servers, server);
  }

  addFollower(follower: RunningFollower): () => void {
    return this.#add(this.#followers, follower);
  }

  async stop(options: StopOptions = {}): Promise<void> {
    const { node, close } = this.#parts;
    if (node !== undefined) return node.stop(options);
    const steps = { beforeLeave: [this.#windUp], leave: close, log: this.log };
    const timeoutMs = stopTimeoutOf(options);
    return (this.#stop ??= windDown(steps, timeoutMs));
  }

  /** Called when the registry is closed. Its servers keep running, unregistered, until they are stopped. */
  closed(): void {
    this.#isClosed = true;
    void this.#stopFollowers(); // Never rejects.
  }

  /** Stops the servers, then the followers, because a running request may still need data from a follower. */
  readonly #windUp = async (deadline: AbortSignal): Promise<void> => {
    this.#isStopping = true;
    await Promise.all(Array.from(this.#servers, (server) => server.stopBy(deadline)));
    await this.#stopFollowers();
  };

  async #stopFollowers(): Promise<void> {
    await Promise.all(Array.from(this.#followers, (follower) => follower.stop()));
  }

  /** Adds an item. The node's stop waits for this registry only while it has at least one server or follower. */
  #add<T>(set: Set<T>, item: T): () => void {
    const { node } = this.#parts;
    const beforeLeave = node === undefined ? undefined : internalsOf(node).beforeLeave;
    set.add(item);
    beforeLeave?.add(this.#windUp);
    return () => {
      set.delete(item);
      if (this.#servers.size + this.#followers.size === 0) beforeLeave?.delete(this.#windUp);
    };
  }
}
