/** The public interface of partitions, as `registry.partitions` returns it. */

import type { Observable } from 'rxjs';

import type { PartitionState } from '../../machines/partition-machine.ts';
import type { FolkmootError } from '../../model/error.ts';
import type { Registry, ServiceInstance } from '../api.ts';

/** A registry as `createRegistry` and the `connect` functions return it. */
export interface RegistryWithPartitions extends Registry {
  /**
   * Divides the keys of a service into partitions, and tracks which instances hold each partition. A server then calls
   * `own` on the result. A client only reads it. More: docs/reference/PARTITIONS.md.
   *
   * @throws FolkmootError `ERR_OPTION` for an invalid name or option.
   */
  partitions(service: string, options: PartitionsOptions): Partitions;
}

/** The options of `registry.partitions`. All servers and clients of a service must give the same `count` and `copies`. */
export interface PartitionsOptions {
  /** The number of partitions, from 1 to 4,096. */
  readonly count: number;
  /** The number of instances that should hold each partition, from 1 to 16. Default 1. */
  readonly copies?: number;
  /**
   * How long an instance keeps its partitions after it has failed, vanished, turned critical or entered maintenance, in
   * milliseconds. Default 10,000.
   */
  readonly graceMs?: number;
}

/**
 * The functions that move the data of partitions. For one partition, at most one of them runs at a time. A call that
 * throws is retried with back-off. `signal` is aborted when the call is obsolete.
 */
export interface OwnOptions {
  /**
   * Fetches a partition's data from its holders, which `from` lists best first. `from` is empty if no known instance
   * holds the partition. This instance becomes a holder when the call has finished.
   */
  acquire(
    partition: number,
    context: { readonly from: readonly ServiceInstance[]; readonly signal: AbortSignal },
  ): unknown;
  /**
   * Sends the holders in `to` the writes that they lack. Called whenever the other holders of a partition change, and a
   * last time when this instance has stopped taking the partition's requests. Default: nothing is sent.
   */
  sync?(
    partition: number,
    context: { readonly to: readonly ServiceInstance[]; readonly signal: AbortSignal },
  ): unknown;
  /** Deletes a partition's data. Called only when `copies` other instances own and hold the partition. */
  release(partition: number, context: { readonly signal: AbortSignal }): unknown;
  /** For how many partitions each of these functions may run at a time. Default 4. */
  readonly concurrency?: number;
  /** The `id` of the registration that holds the partitions. Default: this process's first instance of the service. */
  readonly id?: string;
}

/** What `holders$` emits. */
export interface HoldersChange {
  readonly partition: number;
  /** The holders after the change, best first. */
  readonly holders: readonly ServiceInstance[];
}

/** What `transition$` emits: a step of `partitionMachine` on this instance. */
export interface PartitionTransition {
  readonly partition: number;
  readonly from: PartitionState;
  readonly to: PartitionState;
}

/**
 * The partitions of one service. An _owner_ of a partition is an instance that should have its data, and a _holder_ is
 * an instance that has it. Reads are synchronous, and use only local memory.
 */
export interface Partitions extends Disposable {
  readonly service: string;
  readonly count: number;
  readonly copies: number;
  /** The partition of a key, from 0 to `count - 1`. It depends only on the key and `count`. */
  partitionOf(key: string): number;
  /**
   * The holders of a key's partition, best first. Instances that have failed, are critical or are in maintenance are
   * left out. The same array is returned until the record of a holder changes.
   */
  holdersOf(key: string): readonly ServiceInstance[];
  /** Like `holdersOf`, for the number of a partition. */
  holdersOfPartition(partition: number): readonly ServiceInstance[];
  /** The owners of a partition, including those that are away within `graceMs`. */
  ownersOfPartition(partition: number): readonly ServiceInstance[];
  /**
   * Makes this process's instance of the service take its share of the partitions. You can register the instance before
   * or after this call. Resolves when the registry is ready. From then on, a drain or a graceful stop of the instance
   * first hands its partitions over.
   *
   * @throws FolkmootError `ERR_OPTION` for an invalid option, or if running instances have another `count` or `copies`.
   * `ERR_STATE` if `own` was already called for the instance, or the registry is closed.
   */
  own(options: OwnOptions): Promise<void>;
  /** Whether this process takes requests for a partition now. Refuse a request if not: its sender's view is outdated. */
  holds(partition: number): boolean;
  /** The state of a partition in this process. */
  stateOf(partition: number): PartitionState;
  /** Emits when a partition has gained or lost a holder, or the order of its holders has changed. */
  readonly holders$: Observable<HoldersChange>;
  /** Emits each change of {@link stateOf}. */
  readonly transition$: Observable<PartitionTransition>;
  /** An error that names the nodes whose instances have another `count` or `copies`; `undefined` if there are none. */
  readonly conflict: FolkmootError | undefined;
  /** Give this to an HTTP client in place of the registry. The client then sends a request to the holders of its key. */
  readonly routing: Pick<
    Registry,
    'resolve' | 'watch' | 'waitFor' | 'isReady' | 'ready' | 'reachability'
  >;
  /** Stops tracking the holders, and withdraws this instance's partitions without a hand-over. Safe to call twice. */
  close(): void;
}
