/** Computes the summary row of each service and each node. */

import { isLongGone } from '../src/model/members/long-gone.ts';
import { withPartitions } from '../src/model/services/partition-status.ts';
import type { PartitionCounts } from '../src/model/services/partition-status.ts';
import {
  conditionOf,
  instanceStatusOf,
  troubleOf,
  troublesText,
} from '../src/model/services/service-summary.ts';
import type { ServiceCondition } from '../src/model/services/service-summary.ts';
import type { ShownInstance, ShownNode } from '../src/ports/ui/protocol.ts';

export interface ServiceOverview extends ServiceCondition {
  readonly tags: readonly string[];
}

export interface NodeSummary {
  readonly node: ShownNode;
  readonly services: number;
  /** Describes the problems of the node or its services. Empty if there are none. */
  readonly trouble: string;
  /** The number of its instances that are critical although they should be serving. */
  readonly critical: number;
  /** Whether it has a problem that is not planned maintenance or a drain. */
  readonly hasFault: boolean;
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
  const serving = [...instances, ...(own ? [own] : [])].filter(({ mode }) => mode === 'serving');
  const critical = serving.filter(({ status }) => status === 'critical').length;
  const counts = { services, critical, hasFault: serving.some((one) => troubleOf(one) !== '') };
  // The status `failed` already explains why the node's services are down.
  if (node.status === 'failed') return { node, ...counts, trouble: '' };
  const ofNode = own === undefined ? '' : troubleOf(own);
  // The node's own problem explains those of its services, unless it is a warning and theirs are worse.
  const isWorse = (one: ShownInstance): boolean =>
    own?.status === 'warning' && instanceStatusOf(one) === 'critical';
  const named = ofNode === '' ? instances : instances.filter(isWorse);
  const troubles = [troublesText(named, ({ service }) => service), ofNode];
  return { node, ...counts, trouble: troubles.filter(Boolean).join('; ') };
}

/** Whether a node failed so long ago that it no longer counts as trouble. */
export function hasFailedLongAgo({ status, since }: ShownNode, now: number): boolean {
  return status === 'failed' && isLongGone({ goneSince: since }, now);
}

/** Sorts nodes: failed, then with the most critical instances, suspect, with warnings, and planned absences last. */
export function worstNodeFirst(a: NodeSummary, b: NodeSummary): number {
  return rankOf(a) - rankOf(b) || b.critical - a.critical || (a.node.name < b.node.name ? -1 : 1);
}

function rankOf({ node: { status }, critical, hasFault, trouble }: NodeSummary): number {
  const isPlanned = status === 'leaving' || trouble !== '';
  const worst = [status === 'failed', critical > 0, status === 'suspect', hasFault, isPlanned];
  return [...worst, status === 'alive', true].indexOf(true);
}

/** Returns a key that identifies an instance within its service. */
export function placeOf({ node, id }: Pick<ShownInstance, 'node' | 'id'>): string {
  return JSON.stringify([node, id]);
}
