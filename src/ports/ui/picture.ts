/** The cluster as the web page shows it: the full state, and the changes since the last message. */

import { Timeline } from '../../journal/timeline.ts';
import { avoidancesOf } from '../../model/services/avoidance.ts';
import { placeOf } from '../../model/services/place.ts';
import type { AvoidedInstance } from '../../model/services/avoidance.ts';
import { partitionsMetaKey } from '../../model/services/partitions-meta.ts';
import { release } from '../../model/release.ts';
import { nameKey, nodeRecordService } from '../../model/services/service.ts';
import type { FolkmootNode } from '../../node/api.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { statusOfInstances } from '../../registry/partitions/status/status.ts';
import type { ServiceRegistry } from '../../registry/service-registry.ts';
import type { InstanceChange, ServiceChanges } from '../../registry/view/service-index.ts';
import type {
  AllMessage,
  ChangesMessage,
  InstanceKey,
  ShownInstance,
  ShownPartitions,
  ShownStep,
} from './protocol.ts';
import { instanceKeyOf, toShownInstance, toShownNode } from './shown.ts';

export interface PictureSources {
  readonly node: Pick<FolkmootNode, 'name' | 'members' | 'journal'>;
  readonly registry: Pick<ServiceRegistry, 'listed' | 'offeredBy' | 'services' | 'freeze'>;
  readonly datacenter: string;
  /** Milliseconds since the Unix epoch. */
  readonly now: () => number;
}

/** Maximum number of history entries in the first message. The web page fetches older entries on demand. */
const latestMax = 200;

export class Picture {
  readonly #sources: PictureSources;
  readonly #touchedNodes = new Set<string>();
  /** The latest change of each instance since the last message. */
  readonly #touchedInstances = new Map<string, InstanceChange>();
  /** The changed services that have or had partitions. */
  readonly #touchedServices = new Set<string>();
  /** The services that the web page knows to have partitions. */
  readonly #partitioned = new Set<string>();

  readonly #timeline: Timeline;
  #latest: readonly ShownStep[];
  /** `undefined` until the callers have had the time to answer. */
  #avoided: readonly AvoidedInstance[] | undefined;
  #avoidances = avoidancesOf([]);

  constructor(sources: PictureSources) {
    this.#sources = sources;
    this.#timeline = new Timeline(sources.node.journal, sources.node.name);
    this.#latest = this.#timeline.read(latestMax);
  }

  /** The number of instances that {@link changes} would read now for the status of partitions. */
  get touchedSize(): number {
    return this.#touchedServices
      .values()
      .reduce((sum, name) => sum + this.#instancesOf(name).length, 0);
  }

  touchNode(name: string): void {
    this.#touchedNodes.add(name);
  }

  touchServices(services: ServiceChanges): void {
    for (const [service, changes] of services) {
      for (const change of changes) {
        const { meta } = (change.now ?? change.before) as ServiceInstance;
        this.#touchInstance(service, change);
        if (partitionsMetaKey in meta || this.#partitioned.has(service))
          this.#touchedServices.add(service);
      }
    }
  }

  /** Takes the latest answers of the callers. The instances that they name, or named before, count as changed. */
  setAvoided(avoided: readonly AvoidedInstance[]): void {
    const named = [...(this.#avoided ?? []), ...avoided];
    const places = new Set(named.map(placeOf));
    for (const node of new Set(named.map((one) => one.node))) {
      for (const now of this.#sources.registry.offeredBy(node)) {
        if (places.has(placeOf(now)))
          this.#touchInstance(nameKey(now.service), { before: now, now });
      }
    }
    this.#avoided = avoided;
    this.#avoidances = avoidancesOf(avoided);
  }

  all(): AllMessage {
    const { node, datacenter, now } = this.#sources;
    const instances = this.#services.flatMap((name) => this.#instancesOf(name));
    return {
      kind: 'all',
      now: now(),
      observer: node.name,
      release,
      datacenter,
      nodes: [...node.members.values()].map((member) => toShownNode(member, this.#timeline)),
      instances: instances.map((instance) => this.#shown(instance)),
      partitions: this.#partitionsOf(this.#services),
      steps: this.#latest,
      freeze: this.#freeze,
      isAsking: this.#avoided === undefined,
    };
  }

  /** Returns a message with the changes in the cluster since the last call. */
  changes(): ChangesMessage {
    const { node, now } = this.#sources;
    const members = [...this.#touchedNodes].map((name) => [name, node.members.get(name)] as const);
    this.#touchedNodes.clear();
    const steps = this.#timeline.read();
    this.#latest = [...this.#latest, ...steps].slice(-latestMax);
    return {
      kind: 'changes',
      now: now(),
      nodes: members.flatMap(([, member]) =>
        member === undefined ? [] : [toShownNode(member, this.#timeline)],
      ),
      goneNodes: members.flatMap(([name, member]) => (member === undefined ? [name] : [])),
      partitions: this.#partitionsOf([...this.#touchedServices]),
      ...this.#instanceChanges(),
      steps,
      freeze: this.#freeze,
      isAsking: this.#avoided === undefined,
    };
  }

  #touchInstance(service: string, change: InstanceChange): void {
    const { node, id } = (change.now ?? change.before) as ServiceInstance;
    this.#touchedInstances.set(JSON.stringify([service, node, id]), change);
  }

  #shown(instance: ServiceInstance): ShownInstance {
    const isAnyAvoided = this.#avoidances.size > 0;
    return toShownInstance(
      instance,
      isAnyAvoided ? this.#avoidances.get(placeOf(instance)) : undefined,
    );
  }

  get #freeze(): string {
    const { freeze } = this.#sources.registry;
    return freeze.isFrozen ? freeze.text : '';
  }

  /** The lower-case names of all services. The list includes `nodeRecordService`, which holds the node checks. */
  get #services(): readonly string[] {
    return [nodeRecordService, ...Array.from(this.#sources.registry.services.keys(), nameKey)];
  }

  #instancesOf(service: string): readonly ServiceInstance[] {
    return this.#sources.registry.listed(service);
  }

  #partitionsOf(services: readonly string[]): readonly ShownPartitions[] {
    return services.flatMap((service): ShownPartitions[] => {
      const status = statusOfInstances(this.#instancesOf(service), false);
      if (status === undefined) return this.#partitioned.delete(service) ? [[service, null]] : [];
      this.#partitioned.add(service);
      return [[service, status.counts]];
    });
  }

  #instanceChanges(): Pick<ChangesMessage, 'instances' | 'goneInstances'> {
    const instances: ShownInstance[] = [];
    const goneInstances: InstanceKey[] = [];
    for (const { before, now } of this.#touchedInstances.values()) {
      if (now === undefined) goneInstances.push(instanceKeyOf(before as ServiceInstance));
      else instances.push(this.#shown(now));
    }
    this.#touchedInstances.clear();
    this.#touchedServices.clear();
    return { instances, goneInstances };
  }
}
