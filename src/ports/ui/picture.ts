/** The cluster as the web page shows it: the summaries, and the changes since the last message. */

import { Timeline } from '../../journal/timeline.ts';
import { avoidancesOf, unlistedText } from '../../model/services/avoidance.ts';
import type { Member } from '../../model/members/member.ts';
import { placeOf } from '../../model/services/place.ts';
import type { AvoidedInstance } from '../../model/services/avoidance.ts';
import { partitionsMetaKey } from '../../model/services/partitions-meta.ts';
import { release } from '../../model/release.ts';
import { nameKey, nodeRecordService } from '../../model/services/service.ts';
import type { FolkmootNode } from '../../node/api.ts';
import type { ServiceInstance, ServiceSummary } from '../../registry/api.ts';
import { statusOfInstances } from '../../registry/partitions/status/status.ts';
import type { ServiceRegistry } from '../../registry/service-registry.ts';
import type { InstanceChange, ServiceChanges } from '../../registry/view/service-index.ts';
import type {
  AllMessage,
  ChangesMessage,
  InstanceKey,
  NodeSummary,
  ServiceOverview,
  ShownStep,
} from './protocol.ts';
import { instanceKeyOf, toShownInstance, toShownNode } from './shown.ts';
import { summaryOfNode, summaryOfService, tallyOf } from './summaries.ts';
import type { JudgedInstance, Tally } from './summaries.ts';

export interface PictureSources {
  readonly node: Pick<FolkmootNode, 'name' | 'members' | 'journal'>;
  readonly registry: Pick<
    ServiceRegistry,
    'listed' | 'offeredBy' | 'nodeRecord' | 'services' | 'freeze'
  >;
  readonly datacenter: string;
  /** Milliseconds since the Unix epoch. */
  readonly now: () => number;
}

/** Maximum number of history entries in the first message. The web page fetches older entries on demand. */
const latestMax = 200;

/** A summary reads this many instances in the time that a `Pacer` expects for one item. */
const summedPerItem = 20;

export class Picture {
  readonly #sources: PictureSources;
  readonly #touchedNodes = new Set<string>();
  /** The latest change of each instance since the last message. */
  readonly #touchedInstances = new Map<string, InstanceChange>();
  readonly #touchedServices = new Set<string>();
  /** The changed services that have partitions, whose status costs more than a summary. */
  readonly #touchedPartitioned = new Set<string>();

  readonly #timeline: Timeline;
  #latest: readonly ShownStep[];
  /** `undefined` until the callers have had the time to answer. */
  #avoided: readonly AvoidedInstance[] | undefined;
  #avoidances = avoidancesOf([]);
  #avoidedNodes = new Set<string>();
  #unlisted = '';

  constructor(sources: PictureSources) {
    this.#sources = sources;
    this.#timeline = new Timeline(sources.node.journal, sources.node.name);
    this.#latest = this.#timeline.read(latestMax);
  }

  /** The work that {@link changes} would do now, in the items of a `Pacer`. */
  get touchedSize(): number {
    const { registry } = this.#sources;
    const sizeOf = (services: ReadonlySet<string>): number =>
      services.values().reduce((sum, name) => sum + registry.listed(name).length, 0);
    const summed = Math.floor(sizeOf(this.#touchedServices) / summedPerItem);
    return summed + sizeOf(this.#touchedPartitioned);
  }

  touchNode(name: string): void {
    this.#touchedNodes.add(name);
  }

  touchServices(services: ServiceChanges): void {
    for (const [service, changes] of services) {
      for (const change of changes) {
        const { meta } = (change.now ?? change.before) as ServiceInstance;
        this.#touchInstance(service, change);
        if (partitionsMetaKey in meta) this.#touchedPartitioned.add(service);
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
    this.#unlisted = unlistedText(avoided);
    this.#avoidances = avoidancesOf(avoided);
    this.#avoidedNodes = new Set(avoided.map(({ node }) => node));
  }

  all(): AllMessage {
    const { node, registry, datacenter, now } = this.#sources;
    const services = [...registry.services.values()];
    // One pass over the lists of the services is much faster than a look-up for each node.
    const tallies = new Map<string, Tally>();
    const tallyOn = (name: string): Tally => tallies.getOrInsertComputed(name, emptyTally);
    for (const { service } of services) {
      const instances = registry.listed(service);
      for (const instance of instances) tallyOn(instance.node).count += 1;
      for (const instance of tallyOf(this.judged(instances)).troubled)
        tallyOn(instance.node).troubled.push(instance);
    }
    return {
      kind: 'all',
      now: now(),
      observer: node.name,
      release,
      datacenter,
      nodes: Array.from(node.members.values(), (member) =>
        this.#summaryOfNode(member, tallyOn(member.name)),
      ),
      services: services.map((summary) => this.#summaryOfService(summary)),
      steps: this.#latest,
      freeze: this.#freeze,
      isAsking: this.#avoided === undefined,
      unlisted: this.#unlisted,
    };
  }

  /** Returns a message with the changes in the cluster since the last call. */
  changes(): ChangesMessage {
    const steps = this.#timeline.read();
    this.#latest = [...this.#latest, ...steps].slice(-latestMax);
    return {
      kind: 'changes',
      now: this.#sources.now(),
      ...this.#nodeChanges(),
      ...this.#serviceChanges(),
      ...this.#instanceChanges(),
      steps,
      freeze: this.#freeze,
      isAsking: this.#avoided === undefined,
      unlisted: this.#unlisted,
    };
  }

  /** Adds to the instances what their callers think of them. */
  judged(instances: readonly ServiceInstance[]): readonly JudgedInstance[] {
    if (this.#avoidedNodes.size === 0) return instances;
    return instances.map((instance) =>
      this.#avoidedNodes.has(instance.node)
        ? { ...instance, avoidance: this.#avoidances.get(placeOf(instance)) }
        : instance,
    );
  }

  /** The avoided instances of a service with all their callers. The messages name only a few, to stay small. */
  avoidedIn(service: string): readonly AvoidedInstance[] {
    return (this.#avoided ?? []).filter((avoided) => nameKey(avoided.service) === nameKey(service));
  }

  #touchInstance(service: string, change: InstanceChange): void {
    const { node, id } = (change.now ?? change.before) as ServiceInstance;
    this.#touchedInstances.set(JSON.stringify([service, node, id]), change);
    this.#touchedNodes.add(node);
    if (service !== nodeRecordService) this.#touchedServices.add(service);
  }

  get #freeze(): string {
    const { freeze } = this.#sources.registry;
    return freeze.isFrozen ? freeze.text : '';
  }

  #summaryOfNode(member: Member, tally: Tally): NodeSummary {
    const own = this.#sources.registry.nodeRecord(member.name);
    return summaryOfNode(toShownNode(member, this.#timeline), tally, own);
  }

  #summaryOfService(summary: ServiceSummary): ServiceOverview {
    const instances = this.#sources.registry.listed(summary.service);
    const partitions = statusOfInstances(instances, false)?.counts;
    return summaryOfService(summary, tallyOf(this.judged(instances)), partitions);
  }

  #nodeChanges(): Pick<ChangesMessage, 'nodes' | 'goneNodes'> {
    const { node, registry } = this.#sources;
    const nodes: NodeSummary[] = [];
    const goneNodes: string[] = [];
    for (const name of this.#touchedNodes) {
      const member = node.members.get(name);
      if (member === undefined) {
        goneNodes.push(name);
        continue;
      }
      const tally = tallyOf(this.judged(registry.offeredBy(name)));
      nodes.push(this.#summaryOfNode(member, tally));
    }
    this.#touchedNodes.clear();
    return { nodes, goneNodes };
  }

  #serviceChanges(): Pick<ChangesMessage, 'services' | 'goneServices'> {
    const { registry } = this.#sources;
    const services: ServiceOverview[] = [];
    const goneServices: string[] = [];
    for (const name of this.#touchedServices) {
      // The registry spells a service as its first instance does.
      const [first] = registry.listed(name);
      const summary = first && registry.services.get(first.service);
      if (summary === undefined) goneServices.push(name);
      else services.push(this.#summaryOfService(summary));
    }
    this.#touchedServices.clear();
    this.#touchedPartitioned.clear();
    return { services, goneServices };
  }

  #instanceChanges(): Pick<ChangesMessage, 'instances' | 'goneInstances'> {
    const changed: ServiceInstance[] = [];
    const goneInstances: InstanceKey[] = [];
    for (const { before, now } of this.#touchedInstances.values()) {
      if (now === undefined) goneInstances.push(instanceKeyOf(before as ServiceInstance));
      else changed.push(now);
    }
    this.#touchedInstances.clear();
    return { instances: this.judged(changed).map(toShownInstance), goneInstances };
  }
}

function emptyTally(): Tally {
  return { count: 0, troubled: [] };
}
