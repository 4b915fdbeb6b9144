/** The public interface of the service registry, as `createRegistry` returns it. */

import type { Server } from 'node:net';

import type { Observable } from 'rxjs';

import type { CatalogueStats } from '../catalogue/view.ts';
import type { CheckOutput, CheckStatus, ServiceRecord, TaggedAddress } from '../model/service.ts';
import type { WaitOptions } from '../node/abort.ts';
import type { StopOptions } from '../node/api.ts';
import type { Follower, Following, FollowOptions } from '../node/follow.ts';
import type { ServeOptions } from '../serving/serve-options.ts';
import type { RegistryLimits } from './registry-options.ts';
import type { ServiceDefinition, ServiceMeta } from './service-definition.ts';
import type { ServiceInput } from './service-options.ts';
import type { Strategy } from './strategy.ts';

export type { ServiceInput, ServiceMeta };

/** The options of a service whose name is given separately. */
export type ServiceOptions = Omit<ServiceInput, 'service'>;

/** The same with the metadata of a definition; `meta` is required if the definition needs any. */
export type DefinedServiceOptions<MetaIn extends ServiceMeta> = Omit<ServiceOptions, 'meta'> &
  (ServiceMeta extends MetaIn ? { readonly meta?: MetaIn } : { readonly meta: MetaIn });

/** The fields that {@link Registration.update} can change. */
export type ServiceChange = Partial<Omit<ServiceInput, 'service' | 'id'>>;

/**
 * One instance of a service somewhere in the cluster: its record, and what this node knows of it. Immutable:
 * a change creates a new object.
 */
export interface ServiceInstance<Meta = ServiceMeta> extends Omit<
  ServiceRecord,
  'meta' | 'taggedAddresses'
> {
  /** The member that offers it. */
  readonly node: string;
  /** IP address or host name, never empty. */
  readonly address: string;
  /** The address with which it was registered. Absent if it has that of its node by default; on a server, which stores that one, never. */
  readonly givenAddress?: string;
  /** Further addresses by name. */
  readonly taggedAddresses?: Readonly<Record<string, TaggedAddress>>;
  readonly meta: Meta;
  /** The worst status of its checks and of those of its node. */
  readonly status: CheckStatus;
  /**
   * The status of its member, as this node sees it. Instances of failed members are only shown while the
   * registry is frozen, or on request (`healthy: false`, `minHealthy`).
   */
  readonly nodeStatus: 'alive' | 'suspect' | 'leaving' | 'failed';
  /**
   * Whether the instance is kept although its member has failed or restarted: because the registry is
   * frozen, or for its `restartGraceMs`.
   */
  readonly isStale: boolean;
  /** Orders the changes of one owner: `epoch` stands for the owner's process instance, `version` for the change. */
  readonly epoch: number;
  readonly version: number;
  /** The owner's Lamport time of user events at this change; only for display. */
  readonly time: number;
}

/** Which instances to return, and in which order. */
export interface ResolveOptions {
  /** Only instances with this tag, or with all of these tags, in any letter case. */
  readonly tag?: string | readonly string[];
  /** Only instances in this zone. */
  readonly zone?: string;
  /** `true`: only instances that have a port, as clients need them. */
  readonly hasPort?: boolean;
  /**
   * `true` (default): instances that are serving, whose checks are passing or warning, and whose member has
   * not failed. `'passing'`: only those of them whose checks are passing. `false`: all known instances, in
   * any state.
   */
  readonly healthy?: boolean | 'passing';
  /**
   * Orders by the round-trip time from this member, nearest first, estimated by network coordinates; `true`
   * means this node. For the strategies `least-rtt`, which is the default with `near`, and `zone-first`,
   * where it orders the instances inside and those outside the zone.
   */
  readonly near?: string | true;
  /** The order of the instances. Default: `random`; with `near` `least-rtt`, with `key` `rendezvous`. */
  readonly strategy?: Strategy;
  /** The key that the strategy `rendezvous` maps to an instance. `rendezvous` is the default with `key`. */
  readonly key?: string;
  /**
   * If fewer instances than this are healthy, the least bad of the others are added: critical ones, then
   * those of failed members; never draining ones or those in maintenance. Default: the minimum that is set
   * for the service, else 0.
   */
  readonly minHealthy?: number;
}

/** A change set, as `watch` emits it: the current instances first, then each change. */
export interface ChangeSet<Meta = ServiceMeta> {
  readonly service: string;
  /** Increases with every change of this service on this node; not comparable between nodes. */
  readonly revision: number;
  /** All instances that match now, ordered by node and id. */
  readonly instances: readonly ServiceInstance<Meta>[];
  readonly added: readonly ServiceInstance<Meta>[];
  readonly removed: readonly ServiceInstance<Meta>[];
  /** The changed instances as they are now; `previous` has their former states at the same indexes. */
  readonly changed: readonly ServiceInstance<Meta>[];
  readonly previous: readonly ServiceInstance<Meta>[];
}

export interface WatchOptions extends Pick<ResolveOptions, 'tag' | 'zone' | 'hasPort' | 'healthy'> {
  /**
   * Combines a burst of changes into one change set, which is emitted after this many milliseconds without a
   * change, at the latest after ten times as many. Default 0: each change is emitted at once.
   */
  readonly settleMs?: number;
}

export interface WaitForOptions extends ResolveOptions {
  /** How many instances to wait for. Default 1. */
  readonly min?: number;
  readonly signal?: AbortSignal;
}

/** A service by name, as `services$` lists it. */
export interface ServiceSummary {
  /** As its first instance writes it: names that differ only in letter case are one service. */
  readonly service: string;
  /** The number of all known instances. */
  readonly instances: number;
  /** The number of instances that `resolve` returns by default. */
  readonly healthy: number;
  /** All tags of its instances, sorted. */
  readonly tags: readonly string[];
}

/** Whether the registry is frozen, so that it keeps the services of failed members, and why. */
export type Freeze =
  | { readonly isFrozen: false }
  | {
      readonly isFrozen: true;
      /**
       * `mass-failure`: too many members failed at once. `paused`: this process did not run for a while, so
       * its view of the members is outdated. `disconnected`: the server that has the services (Consul, etcd,
       * ZooKeeper) cannot be reached; their last known state is kept, marked as stale.
       */
      readonly reason: 'mass-failure' | 'paused' | 'disconnected';
      /** An explanation for people. */
      readonly text: string;
      /** Milliseconds since the Unix epoch. */
      readonly since: number;
      /** Members that count as failed and whose services are kept. */
      readonly members: readonly string[];
    };

export interface DrainOptions {
  /** How long to continue serving after the change has spread, in milliseconds. Default 1,000. */
  readonly graceMs?: number;
  readonly signal?: AbortSignal;
}

/** A service that this node offers. Disposal deregisters it. */
export interface Registration extends AsyncDisposable {
  readonly service: string;
  readonly id: string;
  /** The instance as all nodes see it; `undefined` once the service is deregistered. */
  readonly instance: ServiceInstance | undefined;
  /**
   * Changes the given fields and keeps the others. Unchanged checks continue without interruption. `mode:
   * 'serving'` also ends a drain, and the maintenance of this service.
   *
   * @throws FolkmootError as `register`; `ERR_STATE` once deregistered.
   */
  update(change: ServiceChange): Promise<void>;
  /**
   * Turns maintenance on or off. While it is on, `resolve` does not return the service on any node. Its
   * checks continue, and all nodes see the reason.
   */
  maintenance(isOn: boolean, reason?: string): Promise<void>;
  /**
   * Removes the service from the results of `resolve` on all nodes, waits until this change has been
   * broadcast as often as planned, and then for `graceMs`, so that running requests can finish.
   */
  drain(options?: DrainOptions): Promise<void>;
  /**
   * Reports the result of a TTL check.
   *
   * @throws FolkmootError `ERR_OPTION` if the service has no such TTL check.
   */
  report(check: string, status: CheckStatus, output?: string): Promise<void>;
  /** Idempotent. */
  deregister(): Promise<void>;
}

/** A server that is a service, as `serve` returns it. Disposal stops it. */
export interface Served extends AsyncDisposable {
  /**
   * Resolves when the server listens and is registered.
   *
   * @throws FolkmootError as `register`; `ERR_STATE` if the server is closed before.
   */
  readonly registered: Promise<Registration>;
  /** `undefined` until the server is registered. */
  readonly registration: Registration | undefined;
  /** Aborted when the drain is over: the time to end event streams, WebSockets and long polls. */
  readonly signal: AbortSignal;
  /** Drains the service, waits for the requests, closes the server and deregisters. Idempotent. */
  stop(options?: StopOptions): Promise<void>;
}

export interface FollowServiceOptions extends FollowOptions, Pick<ResolveOptions, 'tag' | 'zone'> {
  /** As for `resolve`, but the default is `false`: critical and draining instances are followed too. */
  readonly healthy?: boolean | 'passing';
}

/** Statistics of the registry. Counters never decrease. */
export interface RegistryStats extends CatalogueStats {
  readonly revision: number;
  readonly freezes: number;
  /** Service records that could not be read: from a newer version, or corrupt. */
  readonly recordsUnreadable: number;
  /** Instances whose metadata did not fit a definition. Calls with this definition do not return them. */
  readonly metasRefused: number;
}

/** Tells a client whose requests go unanswered whether the instance is only slow, or its machine is gone. */
export interface Reachability {
  /** How long an instance should be quiet before a client asks, in milliseconds: 150 with the profile `lan`. */
  readonly quietMs: number;
  /**
   * Pings a member, directly and through other members. Resolves to `true` if no ack comes in time (350 ms with
   * the profile `lan`). Resolves to `false` as soon as an ack comes, and also if the member cannot be probed,
   * for example because it has left or failed. Never rejects. Concurrent calls share their pings.
   *
   * Silence does not prove that the member is dead: its process may only be paused.
   */
  isSilent(this: void, node: string): Promise<boolean>;
}

/**
 * The services of the cluster. Reads are synchronous, from the state of this node. The registry is updated in
 * the same tick as `members` and `member$` of the node.
 */
export interface Registry extends AsyncDisposable {
  readonly limits: RegistryLimits;
  /** `undefined` if the registry does not run on gossip. */
  readonly reachability?: Reachability | undefined;
  /**
   * Whether the registry has the services of its cluster or server. Until then, an empty result of `resolve`
   * does not mean that there are no instances.
   */
  readonly isReady: boolean;
  /**
   * Resolves when {@link isReady} is true.
   *
   * @throws the signal's reason; FolkmootError `ERR_STATE` when the node is shut down first.
   */
  ready(options?: WaitOptions): Promise<void>;
  /**
   * Registers a service of this node. Resolves when it is registered here; the other nodes receive it a
   * moment later.
   *
   * @throws FolkmootError `ERR_OPTION` for a value that is not valid; `ERR_SERVICE_LIMIT`, naming the limit;
   *   `ERR_STATE` if the id is registered already, or the node is not up.
   */
  register(service: ServiceInput): Promise<Registration>;
  register(service: string, options?: ServiceOptions): Promise<Registration>;
  register<MetaIn extends ServiceMeta>(
    definition: ServiceDefinition<MetaIn, unknown>,
    options: DefinedServiceOptions<MetaIn>,
  ): Promise<Registration>;
  /**
   * Registers a server of `node:http`, `https`, `http2` or `net` when it listens, with checks of its health. It is
   * drained before it closes, be that by `server.close()` or by the stop of this registry or its node. If the server
   * listens already, this resolves when it is registered; otherwise at once.
   *
   * @throws FolkmootError as `register`.
   */
  serve(service: string, server: Server, options?: ServeOptions): Promise<Served>;
  serve<MetaIn extends ServiceMeta>(
    definition: ServiceDefinition<MetaIn, unknown>,
    server: Server,
    options: Omit<ServeOptions, 'meta'> & Pick<DefinedServiceOptions<MetaIn>, 'meta'>,
  ): Promise<Served>;
  /**
   * Calls `follower` once for each instance of the service that another process offers, now and whenever one
   * comes. Its signal is aborted when that instance is deregistered or its member has failed or left, and when this
   * registry stops. It is called again when the instance moves or restarts, and with back-off after it has thrown.
   */
  follow(
    service: string,
    follower: Follower<ServiceInstance>,
    options?: FollowServiceOptions,
  ): Following<ServiceInstance>;
  follow<Meta>(
    definition: ServiceDefinition<never, Meta>,
    follower: Follower<ServiceInstance<Meta>>,
    options?: FollowServiceOptions,
  ): Following<ServiceInstance<Meta>>;
  /** The services of this node by id. */
  readonly registrations: ReadonlyMap<string, Registration>;
  /** The instances that can be used now, in the order of the strategy. Reads local state only. */
  resolve(service: string, options?: ResolveOptions): readonly ServiceInstance[];
  resolve<Meta>(
    definition: ServiceDefinition<never, Meta>,
    options?: ResolveOptions,
  ): readonly ServiceInstance<Meta>[];
  /** The first result of `resolve`, or `undefined`. */
  pick(service: string, options?: ResolveOptions): ServiceInstance | undefined;
  pick<Meta>(
    definition: ServiceDefinition<never, Meta>,
    options?: ResolveOptions,
  ): ServiceInstance<Meta> | undefined;
  /** Emits the current instances, then each change, until unsubscribed. Completes when the node is shut down. */
  watch(service: string, options?: WatchOptions): Observable<ChangeSet>;
  watch<Meta>(
    definition: ServiceDefinition<never, Meta>,
    options?: WatchOptions,
  ): Observable<ChangeSet<Meta>>;
  /**
   * Resolves as soon as `min` instances can be used.
   *
   * @throws the signal's reason; FolkmootError `ERR_STATE` when the node is shut down first.
   */
  waitFor(service: string, options?: WaitForOptions): Promise<readonly ServiceInstance[]>;
  waitFor<Meta>(
    definition: ServiceDefinition<never, Meta>,
    options?: WaitForOptions,
  ): Promise<readonly ServiceInstance<Meta>[]>;
  /** Emits all services by name: the current ones first, then again at each change. */
  readonly services$: Observable<ReadonlyMap<string, ServiceSummary>>;
  readonly services: ReadonlyMap<string, ServiceSummary>;
  /** Emits the current state first, then each change. */
  readonly freeze$: Observable<Freeze>;
  readonly freeze: Freeze;
  /** Emits the services of this node that were deregistered because a check had been critical for too long. */
  readonly expired$: Observable<{
    readonly service: string;
    readonly id: string;
    readonly check: string;
  }>;
  /**
   * The latest outputs of an instance's checks, fetched from the node that offers it.
   *
   * @throws FolkmootError `ERR_TIMEOUT` if that node does not answer; `ERR_NO_INSTANCE` if it has no such
   *   instance.
   */
  outputs(instance: Pick<ServiceInstance, 'node' | 'id'>): Promise<readonly CheckOutput[]>;
  /** Turns maintenance on or off for all services of this node, including those registered later. */
  maintenance(isOn: boolean, reason?: string): Promise<void>;
  /** {@link Registration.drain} for all services of this node at once. */
  drain(options?: DrainOptions): Promise<void>;
  stats(): Promise<RegistryStats>;
  /**
   * Stops gracefully, within `timeoutMs`: drains and closes the servers, ends the followers, and deregisters. On
   * gossip this is `node.stop()`, so the node leaves too. A step that fails is logged. Idempotent.
   */
  stop(options?: StopOptions): Promise<void>;
  /**
   * Deregisters all services of this node, stops their checks, and waits until this has been broadcast as
   * often as planned. The services of other nodes can still be read, until the node opens another registry.
   * Idempotent.
   */
  close(): Promise<void>;
}
