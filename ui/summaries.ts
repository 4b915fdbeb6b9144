/** Computes the summary row of each service and each node. */

import { withPartitions } from '../src/model/partition-status.ts';
import type { PartitionCounts } from '../src/model/partition-status.ts';
import { conditionOf, troubleOf, troublesText } from '../src/model/service-summary.ts';
import type { ServiceCondition } from '../src/model/service-summary.ts';
import type { ShownInstance, ShownNode } from '../src/ports/ui/protocol.ts';

export interface ServiceOverview extends ServiceCondition {
  readonly tags: readonly string[];
}

export interface NodeSummary {
  readonly node: ShownNode;
  readonly services: number;
  /** Describes the problems of the node or its services. Empty if there are none. */
  readonly trouble: string;
}

export function summaryOfService(
  service: string,
  instances: readonly ShownInstance[],
  partitions: PartitionCounts | undefined,
): ServiceOverview {
  const usable = instances.filter(({ isUsable }) => isUsable).length;
  const tags = new Set(instances.flatMap((instance) => instance.tags));
  const condition = withPartitions(conditionOf(service, instances, usable), partitions);
  return { ...condition, tags: [...tags].toSorted() };
}

/** `own` holds the checks and the maintenance state of the node itself. */
export function summaryOfNode(
  node: ShownNode,
  instances: readonly ShownInstance[],
  own: ShownInstance | undefined,
): NodeSummary {
  const services = instances.length;
  // The status `failed` already explains why the node's services are down.
  if (node.status === 'failed') return { node, services, trouble: '' };
  const ofNode = own === undefined ? '' : troubleOf(own);
  return { node, services, trouble: ofNode || troublesText(instances, ({ service }) => service) };
}

/** Returns a key that identifies an instance within its service. */
export function placeOf({ node, id }: Pick<ShownInstance, 'node' | 'id'>): string {
  return JSON.stringify([node, id]);
}
