/** What runs on a registry, its servers and its followers, and the order in which they stop. */

import { optionError } from '../model/option-error.ts';
import type { FolkmootNode, StopOptions } from '../node/api.ts';
import { internalsOf } from '../node/internals.ts';
import { silentLogger } from '../node/logger.ts';
import type { NodeLogger } from '../node/logger.ts';
import { stopTimeoutOf } from '../node/stop-timeout.ts';
import { windDown } from '../node/stopping.ts';
import type { ServiceInput } from '../registry/service-options.ts';

/** Why a server should get no requests, or `ready`. */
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
  /** The node of a registry on gossip. It stops together with the registry. */
  readonly node?: Pick<FolkmootNode, 'state' | 'stop'> | undefined;
  /** Throws if the registry would refuse the service. */
  judge(this: void, input: ServiceInput): void;
  close(this: void): Promise<void>;
}

/** The property of a registry that holds its lifetime; a dual registry has those of both its sides. */
export const lifetimes: unique symbol = Symbol.for('folkmoot.lifetimes');

/** Empty for what is no registry of Folkmoot's, such as a stand-in with `register` only. */
export function lifetimesOf(registry: unknown): readonly Lifetime[] {
  const isOurs = typeof registry === 'object' && registry !== null && lifetimes in registry;
  return isOurs ? (registry[lifetimes] as readonly Lifetime[]) : [];
}

/** The lifetime of a registry, or of the side of a dual registry that is read. */
export function lifetimeOf(registry: unknown): Lifetime {
  const [lifetime] = lifetimesOf(registry);
  if (lifetime !== undefined) return lifetime;
  throw optionError('registry', registry, 'Give what createRegistry made.');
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

  /** Whether nothing new may start, because the registry or its node stops or has stopped. */
  get isOver(): boolean {
    const state = this.#parts.node?.state ?? 'alive';
    return this.#isStopping || this.#isClosed || (state !== 'alive' && state !== 'restarting');
  }

  /** `ready` if all servers are; else the reason of the first that is not. */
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

  /** Called when the registry is closed. Its servers go on, without a registration, until they are stopped. */
  closed(): void {
    this.#isClosed = true;
    void this.#stopFollowers(); // Never rejects.
  }

  /** Followers end last: a request that is still being answered may wait for what they copy. */
  readonly #windUp = async (deadline: AbortSignal): Promise<void> => {
    this.#isStopping = true;
    await Promise.all(Array.from(this.#servers, (server) => server.stopBy(deadline)));
    await this.#stopFollowers();
  };

  async #stopFollowers(): Promise<void> {
    await Promise.all(Array.from(this.#followers, (follower) => follower.stop()));
  }

  /** The node waits for this registry only while something runs on it. */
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
