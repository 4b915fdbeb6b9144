/** The view of the cluster that the HTTP endpoints read. The view also holds the indexes for blocking queries. */

import { Subscription } from 'rxjs';

import type { CoordinateView } from '../../coordinates/proximity.ts';
import type { Member } from '../../model/members/member.ts';
import type { LifecycleState } from '../../model/members/status-change.ts';
import { isServiceName, nameKey, nodeRecordService } from '../../model/services/service.ts';
import type { FolkmootNode } from '../../node/api.ts';
import { internalsOf } from '../../node/internals.ts';
import type { Registration, ServiceInstance } from '../../registry/api.ts';
import type { ServiceChanges } from '../../registry/view/service-index.ts';
import type { ServiceRegistry } from '../../registry/service-registry.ts';
import type { AgentActions } from './agent-actions.ts';
import { consulHttpLimits } from './consul-http-limits.ts';
import { ConsulError } from './consul-request.ts';
import type { Wait } from './consul-request.ts';
import { EventLog } from './event-log.ts';
import { Indexes } from './indexes.ts';
import { keysOfChange, keysOfHealth, keysOfOffer } from './keys-of-change.ts';
import { listTexts } from './list-texts.ts';
import type { ListTexts } from './list-texts.ts';
import { OpenResponses } from './open-responses.ts';
import { OutputCache } from './output-cache.ts';
import { ResponseCache } from './response-cache.ts';
import { metaOf } from './shapes.ts';
import type { ShapeContext } from './shapes.ts';
import { UnhealthyIndex } from './unhealthy-index.ts';
import type { BadStatus, CheckOwners } from './unhealthy-index.ts';

export interface ClusterOptions {
  readonly datacenter: string;
  /** Returns milliseconds since the Unix epoch. */
  readonly now: () => number;
  /** Whether clients may register checks that run a script. */
  readonly scriptChecks: boolean;
  /** Whether a read of the key-value store is answered with "no such key", instead of being refused. */
  readonly emptyKv?: boolean | undefined;
  readonly actions: AgentActions | undefined;
}

export class ConsulCluster {
  readonly node: FolkmootNode;
  readonly registry: ServiceRegistry;
  readonly datacenter: string;
  readonly indexes: Indexes;
  readonly context: ShapeContext;
  readonly texts: ListTexts;
  readonly cache: ResponseCache;
  readonly events = new EventLog();
  readonly responses = new OpenResponses();
  /** The actions of a standalone agent; `undefined` for a node that is embedded in a program. */
  readonly actions: AgentActions | undefined;
  readonly scriptChecks: boolean;
  readonly emptyKv: boolean;
  readonly #subscription = new Subscription();
  /** The address and metadata of each member as JSON, for detecting changes. */
  readonly #nodes = new Map<string, string>();
  readonly #unhealthy = new Map<string, UnhealthyIndex>();

  constructor(
    node: FolkmootNode,
    registry: ServiceRegistry,
    { datacenter, now, scriptChecks, emptyKv = false, actions }: ClusterOptions,
  ) {
    this.actions = actions;
    this.scriptChecks = scriptChecks;
    this.emptyKv = emptyKv;
    this.node = node;
    this.registry = registry;
    this.datacenter = datacenter;
    this.indexes = new Indexes(node.name, now);
    const changedAt = new WeakMap<ServiceInstance, number>();
    this.context = {
      datacenter,
      member: (name) => node.members.get(name),
      nodeRecord: (name) => registry.nodeRecord(name),
      hasStaleServices: (name) => registry.offeredBy(name).some(({ isStale }) => isStale),
      index: (key) => this.indexes.of(key),
      indexOf: (instance) => {
        const index = changedAt.get(instance) ?? this.indexes.of(`health/${instance.service}`);
        changedAt.set(instance, index);
        return index;
      },
      own: new OutputCache(node.name, registry),
    };
    this.texts = listTexts(this.context);
    this.cache = new ResponseCache(this.indexes, this.context.own);
    for (const member of node.members.values()) {
      this.#note(member, member.status);
      this.indexes.addMember(member.name);
    }
    this.#followUnhealthy('warning');
    this.#followUnhealthy('critical');
    internalsOf(node).onClose.add(this, () => this.close());
    this.#subscription.add(
      registry.changed$.subscribe((services) => this.#servicesChanged(services)),
    );
    this.#subscription.add(
      node.status$.subscribe(({ member, from, to }) => {
        if (this.#note(member, to)) this.#nodeChanged(member.name);
        else if (isWell(from) !== isWell(to)) this.indexes.touch(this.#keysOfHealth(member.name));
        if (to === 'none') this.indexes.removeMember(member.name);
      }),
    );
    this.#subscription.add(
      node.event$.subscribe((event) => {
        this.events.add(event);
        this.indexes.touch(['events', `event/${event.name}`]);
      }),
    );
    this.#subscription.add(
      node.member$.subscribe(({ kind, members }) => {
        if (kind !== 'member-update') return;
        for (const member of members) {
          if (this.#note(member, member.status)) this.#nodeChanged(member.name);
        }
      }),
    );
  }

  /** The members that Consul would have in its catalog: all except those that have left. */
  get members(): readonly Member[] {
    return this.node.members$.getSnapshot().filter(({ status }) => status !== 'left');
  }

  /** Finds a member of the catalog by its name, ignoring case. */
  member(name: string): Member | undefined {
    const exact = this.node.members.get(name);
    if (exact !== undefined && exact.status !== 'left') return exact;
    const key = nameKey(name);
    return this.members.find((member) => nameKey(member.name) === key);
  }

  /** All instances of a service, whatever their state, ordered by node and id. */
  instances(service: string): readonly ServiceInstance[] {
    return isServiceName(service) ? this.registry.listed(service) : [];
  }

  allInstances(): readonly ServiceInstance[] {
    return [...this.registry.services.keys()].flatMap((service) => this.instances(service));
  }

  /** The members and instances that may have a check in this state of `health/state`. */
  withChecksIn(state: string): CheckOwners {
    if (state === 'any' || state === 'passing')
      return { members: this.members, instances: this.allInstances() };
    return this.#unhealthy.get(state)?.owners ?? { members: [], instances: [] };
  }

  /** The service instances that a member offers. */
  instancesOf(node: string): readonly ServiceInstance[] {
    return this.registry.offeredBy(node);
  }

  /** Returns the current network coordinates of the members. */
  coordinates(): Promise<CoordinateView> {
    return internalsOf(this.node).runtime.coordinates();
  }

  /**
   * Waits until the index of `key` is higher than `wait.after`. See {@link Indexes.passes} for the details.
   *
   * @throws ConsulError 429 if too many requests are already waiting. 503 if no change can arrive any more.
   */
  async passes(key: string, wait: Wait, signal: AbortSignal): Promise<void> {
    if (this.indexes.waiting >= consulHttpLimits.waitersMax) {
      throw new ConsulError(429, `More than ${consulHttpLimits.waitersMax} requests wait already`);
    }
    if (!this.#subscription.closed) await this.indexes.passes(key, wait, signal);
    if (this.node.state === 'shutdown') throw new ConsulError(503, 'The node has ended');
    if (this.#subscription.closed) throw new ConsulError(503, 'The handler is closed');
  }

  /** Stops following the node, and ends all waits. */
  close(): void {
    this.#subscription.unsubscribe();
    this.indexes.wakeAll();
  }

  #followUnhealthy(status: BadStatus): void {
    const { node, registry } = this;
    const unhealthy = new UnhealthyIndex(status, node.members);
    for (const now of this.allInstances().concat(registry.listed(nodeRecordService)))
      unhealthy.instanceChanged({ before: undefined, now });
    this.#subscription.add(
      internalsOf(node).feed.members$.subscribe((name) => unhealthy.memberChanged(name)),
    );
    this.#unhealthy.set(status, unhealthy);
  }

  /** Called when a member's address or metadata has changed. Wakes the queries about that member and its services. */
  #nodeChanged(name: string): void {
    const offers = this.instancesOf(name).flatMap((instance) => keysOfOffer(instance));
    const own = ['nodes', 'coordinates', 'services', `offers/${name}`];
    this.indexes.touch(new Set([...own, ...this.#keysOfHealth(name), ...offers]));
  }

  /** Wakes the blocking queries that watch a local service. Call this method after a change that is not gossiped. */
  ownChanged(
    { id, service }: Pick<Registration, 'id' | 'service'>,
    keysOf: typeof keysOfHealth,
  ): void {
    this.context.own.forgetOutputs(id);
    const node = this.node.name;
    const isOfNode = service === nodeRecordService;
    this.indexes.touch(isOfNode ? this.#keysOfHealth(node) : keysOf({ service, node }));
  }

  /** Stores a member's address and metadata. Returns `true` if the member's catalog entry has changed. */
  #note({ name, ip, tags }: Member, state: LifecycleState): boolean {
    const before = this.#nodes.get(name);
    const shown = isListed(state) ? JSON.stringify([ip, metaOf(tags)]) : undefined;
    if (shown === undefined) this.#nodes.delete(name);
    else this.#nodes.set(name, shown);
    return shown !== before;
  }

  #servicesChanged(services: ServiceChanges): void {
    this.context.own.changed(services);
    const keys = new Set<string>();
    for (const [service, changes] of services) {
      for (const unhealthy of this.#unhealthy.values()) {
        for (const change of changes) unhealthy.instanceChanged(change);
      }
      const ofChanges =
        service === nodeRecordService
          ? changes.flatMap(({ before, now = before }) => [...this.#keysOfHealth(now?.node ?? '')])
          : changes.flatMap(keysOfChange);
      for (const key of ofChanges) keys.add(key);
    }
    if (keys.size > 0) this.indexes.touch(keys);
  }

  /** The blocking-query keys of all responses that show this member's health. */
  #keysOfHealth(name: string): ReadonlySet<string> {
    const keys = this.instancesOf(name).flatMap((instance) => keysOfHealth(instance));
    return new Set(['all', 'checks', `node/${name}`, `checks/${name}`, ...keys]);
  }
}

/** Whether Consul's catalog would list a member that is in this state. */
function isListed(state: LifecycleState): boolean {
  return state !== 'none' && state !== 'left';
}

function isWell(state: LifecycleState): boolean {
  return isListed(state) && state !== 'failed';
}
