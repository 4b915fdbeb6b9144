/**
 * The cluster as the agent reported it. Unchanged objects keep their identity, so their rows are not rendered again.
 */

import { placeOf } from '../src/model/services/place.ts';
import type { PartitionCounts } from '../src/model/services/partition-status.ts';
import { nameKey, nodeRecordService } from '../src/model/services/service.ts';
import type {
  AllMessage,
  LiveMessage,
  ShownInstance,
  ShownNode,
  ShownStep,
} from '../src/ports/ui/protocol.ts';
import { summaryOfNode, summaryOfService } from './summaries.ts';
import type { NodeSummary, ServiceOverview } from './summaries.ts';

type Instances = ReadonlyMap<string, ShownInstance>;

/** When the page has more history entries than this, it drops the older half. */
const stepsMax = 2_000;

const none: Instances = new Map();

export class ShownCluster {
  observer = '';
  release = '';
  datacenter = '';
  freeze = '';
  /** How far the agent's clock is ahead of the browser's clock. */
  aheadMs = 0;
  /** When the latest message was sent. */
  heardAt = 0;
  readonly nodes = new Map<string, ShownNode>();
  /** Node-level checks and maintenance, by node name. Nodes that have neither are absent. */
  readonly nodeRecords = new Map<string, ShownInstance>();
  /** The state of the partitions, by the lower-case name of their service. */
  readonly partitions = new Map<string, PartitionCounts>();
  /** The latest history entries, oldest first. */
  steps: readonly ShownStep[] = [];
  /** Counts how often `steps` has lost entries. What was fetched from the journal must then be fetched again. */
  gaps = 0;
  /** Names that differ only in letter case are one service. */
  readonly #byService = new Map<string, Map<string, ShownInstance>>();
  readonly #byNode = new Map<string, Map<string, ShownInstance>>();
  readonly #services = new Map<string, ServiceOverview>();
  readonly #nodeSummaries = new Map<string, NodeSummary>();

  apply(message: LiveMessage): void {
    this.aheadMs = message.now - Date.now();
    this.heardAt = message.now;
    if (message.kind === 'all') this.#begin(message);
    else {
      for (const name of message.goneNodes) {
        this.nodes.delete(name);
        this.#nodeSummaries.delete(name);
      }
      for (const [service, node, id] of message.goneInstances)
        this.#remove(nameKey(service), node, id);
    }
    this.freeze = message.freeze;
    this.#tell(message.steps);
    for (const node of message.nodes) {
      this.nodes.set(node.name, node);
      this.#nodeSummaries.delete(node.name);
    }
    for (const instance of message.instances) this.#add(instance);
    for (const [service, counts] of message.partitions) {
      if (counts === null) this.partitions.delete(service);
      else this.partitions.set(service, counts);
      this.#services.delete(service);
    }
  }

  /** The current time on the agent's clock. */
  now(): number {
    return Date.now() + this.aheadMs;
  }

  instancesOf(service: string): readonly ShownInstance[] {
    return [...(this.#byService.get(nameKey(service)) ?? none).values()];
  }

  instancesOn(node: string): readonly ShownInstance[] {
    return [...(this.#byNode.get(node) ?? none).values()];
  }

  services(): readonly ServiceOverview[] {
    return [...this.#byService].map(([key, instances]) => {
      const known = this.#services.get(key);
      if (known !== undefined) return known;
      const all = [...instances.values()];
      const summary = summaryOfService(all[0]?.service ?? key, all, this.partitions.get(key));
      this.#services.set(key, summary);
      return summary;
    });
  }

  nodeSummaries(): readonly NodeSummary[] {
    return [...this.nodes.values()].map((node) => {
      const known = this.#nodeSummaries.get(node.name);
      if (known !== undefined) return known;
      const summary = summaryOfNode(
        node,
        this.instancesOn(node.name),
        this.nodeRecords.get(node.name),
      );
      this.#nodeSummaries.set(node.name, summary);
      return summary;
    });
  }

  #tell(steps: readonly ShownStep[]): void {
    const last = this.steps.at(-1)?.index ?? 0;
    const news = steps.filter(({ index }) => index > last);
    if (news.length > 0) this.steps = [...this.steps, ...news];
    if (this.steps.length <= stepsMax) return;
    this.steps = this.steps.slice(-stepsMax / 2);
    this.gaps += 1;
  }

  #begin({ observer, release, datacenter, steps: [first] }: AllMessage): void {
    this.observer = observer;
    this.release = release;
    this.datacenter = datacenter;
    for (const map of [this.nodes, this.nodeRecords, this.#byService, this.#byNode]) map.clear();
    this.partitions.clear();
    this.#services.clear();
    this.#nodeSummaries.clear();
    // Keep the known history only if the new entries overlap it. They do not after an agent restart or a long gap.
    const goesOn = this.steps.some(({ index, at }) => index === first?.index && at === first.at);
    if (goesOn) return;
    this.steps = [];
    this.gaps += 1;
  }

  #add(instance: ShownInstance): void {
    const { node } = instance;
    const service = nameKey(instance.service);
    const place = placeOf(instance);
    if (service === nodeRecordService) this.nodeRecords.set(node, instance);
    else {
      into(this.#byService, service).set(place, instance);
      into(this.#byNode, node).set(JSON.stringify([service, place]), instance);
    }
    this.#forget(service, node);
  }

  #remove(service: string, node: string, id: string): void {
    if (service === nodeRecordService) this.nodeRecords.delete(node);
    const place = placeOf({ node, id });
    const instances = this.#byService.get(service);
    instances?.delete(place);
    if (instances?.size === 0) this.#byService.delete(service);
    const onNode = this.#byNode.get(node);
    onNode?.delete(JSON.stringify([service, place]));
    if (onNode?.size === 0) this.#byNode.delete(node);
    this.#forget(service, node);
  }

  #forget(service: string, node: string): void {
    this.#services.delete(service);
    this.#nodeSummaries.delete(node);
  }
}

function into<T>(byName: Map<string, Map<string, T>>, name: string): Map<string, T> {
  const known = byName.get(name);
  if (known !== undefined) return known;
  const created = new Map<string, T>();
  byName.set(name, created);
  return created;
}
