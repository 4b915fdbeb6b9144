/** Computes the summary row of each service and each node. */

import { withPartitions } from '../../model/services/partition-status.ts';
import type { PartitionCounts } from '../../model/services/partition-status.ts';
import {
  conditionOf,
  instanceStatusOf,
  problemOf,
  problemsText,
} from '../../model/services/service-summary.ts';
import type { Summarised } from '../../model/services/service-summary.ts';
import type { ServiceInstance, ServiceSummary } from '../../registry/api.ts';
import { perList } from '../../registry/lookup/per-list.ts';
import type { NodeSummary, ServiceOverview, ShownNode } from './protocol.ts';

/** An instance, with what its callers think of it. */
export type JudgedInstance = ServiceInstance & Pick<Summarised, 'avoidance'>;

/** What a summary needs to know of the instances of a node or a service. Most are well, and are only counted. */
export interface Tally {
  count: number;
  readonly troubled: JudgedInstance[];
}

export const tallyOf = perList((instances: readonly JudgedInstance[]): Readonly<Tally> => ({
  count: instances.length,
  troubled: instances.filter(hasProblem),
}));

/** Agrees with `problemOf`, but does not read the checks. That is many times faster in a large fleet. */
function hasProblem(instance: JudgedInstance): boolean {
  const { status, mode, nodeStatus, isStale, avoidance } = instance;
  if (status !== 'passing' || mode !== 'serving' || nodeStatus !== 'alive') return true;
  return isStale || avoidance !== undefined;
}

export function summaryOfService(
  { service, healthy, tags }: Omit<ServiceSummary, 'instances'>,
  { count, troubled }: Tally,
  partitions: PartitionCounts | undefined,
): ServiceOverview {
  const condition = conditionOf(service, troubled, healthy, count - troubled.length);
  return { ...withPartitions(condition, partitions), tags, partitions };
}

/** `own` holds the checks and the maintenance state of the node itself. */
export function summaryOfNode(
  node: ShownNode,
  { count, troubled }: Tally,
  own: JudgedInstance | undefined,
): NodeSummary {
  const all = own !== undefined && hasProblem(own) ? [...troubled, own] : troubled;
  const faulty = all.filter(({ mode }) => mode === 'serving');
  return {
    node,
    services: count,
    // The status `failed` already explains why the node's services are down.
    trouble: node.status === 'failed' || all.length === 0 ? '' : troubleOf(troubled, own),
    critical: faulty.filter(({ status }) => status === 'critical').length,
    hasFault: faulty.length > 0,
    tone: checkTone(node, own),
  };
}

function troubleOf(troubled: readonly JudgedInstance[], own: JudgedInstance | undefined): string {
  const ofNode = own === undefined ? '' : problemOf(own);
  // The node's own problem explains those of its services, unless it is a warning and theirs are worse.
  const isWorse = (instance: JudgedInstance): boolean =>
    own?.status === 'warning' && instanceStatusOf(instance) === 'critical';
  const named = ofNode === '' ? troubled : troubled.filter(isWorse);
  return [problemsText(named, ({ service }) => service), ofNode].filter(Boolean).join('; ');
}

/** A node whose own check fails must not look well. */
function checkTone(node: ShownNode, own: JudgedInstance | undefined): NodeSummary['tone'] {
  if (node.status !== 'alive' || own?.mode !== 'serving') return undefined;
  return own.status === 'passing' ? undefined : own.status;
}
