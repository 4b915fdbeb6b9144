/** The cluster as the web page shows it: the full state, and the changes since the last message. */

import { Timeline } from '../../journal/timeline.ts';
import { nameKey, nodeRecordService } from '../../model/service.ts';
import type { FolkmootNode } from '../../node/api.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { statusOfInstances } from '../../registry/partitions/status.ts';
import type { ServiceRegistry } from '../../registry/service-registry.ts';
import type {
  AllMessage,
  ChangesMessage,
  InstanceKey,
  ShownInstance,
  ShownPartitions,
  ShownStep,
} from './protocol.ts';
import { keyOf, shownInstance, shownNode } from './shown.ts';

export interface PictureSources {
  readonly node: Pick<FolkmootNode, 'name' | 'members' | 'journal'>;
  readonly registry: Pick<ServiceRegistry, 'listed' | 'services' | 'freeze'>;
  readonly datacenter: string;
  /** Milliseconds since the Unix epoch. */
  readonly now: () => number;
}

/** Maximum number of history entries in the first message. The web page fetches older entries on demand. */
const latestMax = 200;

export class Picture {
  readonly #sources: PictureSources;
  readonly #touchedNodes = new Set<string>();
  readonly #touchedServices = new Set<string>();
  /** The instances last sent to the web page, by service. Instances are immutable, so `===` detects changes. */
  readonly #told = new Map<string, ReadonlySet<ServiceInstance>>();
  /** The services that the web page knows to have partitions. */
  readonly #partitioned = new Set<string>();

  readonly #timeline: Timeline;
  #latest: readonly ShownStep[];

  constructor(sources: PictureSources) {
    this.#sources = sources;
    this.#timeline = new Timeline(sources.node.journal, sources.node.name);
    this.#latest = this.#timeline.read().slice(-latestMax);
    for (const service of this.#services) {
      this.#told.set(service, new Set(this.#instancesOf(service)));
    }
  }

  touchNode(name: string): void {
    this.#touchedNodes.add(name);
  }

  touchServices(names: Iterable<string>): void {
    for (const name of names) this.#touchedServices.add(nameKey(name));
  }

  all(): AllMessage {
    const { node, datacenter, now } = this.#sources;
    const instances = this.#services.flatMap((name) => this.#instancesOf(name));
    return {
      kind: 'all',
      now: now(),
      observer: node.name,
      datacenter,
      nodes: [...node.members.values()].map(shownNode),
      instances: instances.map(shownInstance),
      partitions: this.#partitionsOf(this.#services),
      steps: this.#latest,
      freeze: this.#freeze,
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
      nodes: members.flatMap(([, member]) => (member === undefined ? [] : [shownNode(member)])),
      goneNodes: members.flatMap(([name, member]) => (member === undefined ? [name] : [])),
      partitions: this.#partitionsOf([...this.#touchedServices]),
      ...this.#instanceChanges(),
      steps,
      freeze: this.#freeze,
    };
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
    for (const service of this.#touchedServices) {
      const before = this.#told.get(service) ?? new Set<ServiceInstance>();
      const after = new Set(this.#instancesOf(service));
      const changed = [...after].filter((instance) => !before.has(instance));
      instances.push(...changed.map(shownInstance));
      const replaced = new Set(changed.map(placeOf));
      for (const instance of before) {
        const isGone = !after.has(instance) && !replaced.has(placeOf(instance));
        if (isGone) goneInstances.push(keyOf(instance));
      }
      if (after.size === 0) this.#told.delete(service);
      else this.#told.set(service, after);
    }
    this.#touchedServices.clear();
    return { instances, goneInstances };
  }
}

function placeOf({ node, id }: ServiceInstance): string {
  return JSON.stringify([node, id]);
}
