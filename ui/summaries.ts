/** Computes the summary row of each service and each node. */

import { isLongGone } from '../src/model/members/long-gone.ts';
import { withPartitions } from '../src/model/services/partition-status.ts';
import type { PartitionCounts } from '../src/model/services/partition-status.ts';
import {
  conditionOf,
  instanceStatusOf,
  problemOf,
  problemsText,
} from '../src/model/services/service-summary.ts';
import type { ServiceCondition } from '../src/model/services/service-summary.ts';
import type { NodeThen, ShownInstance, ShownNode } from '../src/ports/ui/protocol.ts';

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
  /** The status of its own checks, if it is alive and one of them fails. */
  readonly tone: 'warning' | 'critical' | undefined;
}

/** The number of problems of one kind. */
export interface Badge {
  readonly count: number;
  readonly text: string;
  readonly tone: 'bad' | 'warn';
}

export function serviceBadges(services: readonly ServiceCondition[]): readonly Badge[] {
  const levels = services.filter(({ isPlanned }) => !isPlanned).map(({ level }) => level);
  return badgesOf([
    {
      count: countOf(levels, 'down') + countOf(levels, 'degraded'),
      text: 'in trouble',
      tone: 'bad',
    },
    { count: countOf(levels, 'warning'), text: 'warning', tone: 'warn' },
  ]);
}

export function nodeBadges(nodes: readonly NodeSummary[], now: number): readonly Badge[] {
  const states = nodes
    .filter(({ node }) => !hasFailedLongAgo(node, now))
    .map(({ node, tone }) => tone ?? node.status);
  return badgesOf([
    { count: countOf(states, 'failed'), text: 'failed', tone: 'bad' },
    { count: countOf(states, 'critical'), text: 'critical', tone: 'bad' },
    { count: countOf(states, 'suspect'), text: 'suspect', tone: 'warn' },
    { count: countOf(states, 'warning'), text: 'warning', tone: 'warn' },
  ]);
}

function badgesOf(kinds: readonly Badge[]): readonly Badge[] {
  return kinds.filter(({ count }) => count > 0);
}

function countOf<T>(values: readonly T[], wanted: T): number {
  return values.filter((value) => value === wanted).length;
}

/** A node whose own check fails must not look well. `own` holds its checks and its maintenance state. */
export function checkTone(node: NodeThen, own: ShownInstance | undefined): NodeSummary['tone'] {
  if (node.status !== 'alive' || own?.mode !== 'serving') return undefined;
  return own.status === 'passing' ? undefined : own.status;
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
  const hasFault = serving.some((one) => problemOf(one) !== '');
  const counts = { services, critical, hasFault, tone: checkTone(node, own) };
  // The status `failed` already explains why the node's services are down.
  if (node.status === 'failed') return { node, ...counts, trouble: '' };
  const ofNode = own === undefined ? '' : problemOf(own);
  // The node's own problem explains those of its services, unless it is a warning and theirs are worse.
  const isWorse = (one: ShownInstance): boolean =>
    own?.status === 'warning' && instanceStatusOf(one) === 'critical';
  const named = ofNode === '' ? instances : instances.filter(isWorse);
  const problems = [problemsText(named, ({ service }) => service), ofNode];
  return { node, ...counts, trouble: problems.filter(Boolean).join('; ') };
}

/** Whether a node failed so long ago that it no longer counts as trouble. */
export function hasFailedLongAgo({ status, since }: NodeThen, now: number): boolean {
  return status === 'failed' && isLongGone({ goneSince: since }, now);
}

/** What decides a node's place in a list. A node at an earlier time has only its status. */
type Ranked = { readonly node: NodeThen } & Partial<Omit<NodeSummary, 'node'>>;

/**
 * Sorts nodes: failed, then with the most critical instances, suspect, with warnings, and planned absences. Those that
 * failed long before `now` come last.
 */
export function worstNodeFirst(a: Ranked, b: Ranked, now: number): number {
  const byAge = Number(hasFailedLongAgo(a.node, now)) - Number(hasFailedLongAgo(b.node, now));
  const byCritical = (b.critical ?? 0) - (a.critical ?? 0);
  return byAge || rankOf(a) - rankOf(b) || byCritical || (a.node.name < b.node.name ? -1 : 1);
}

function rankOf({ node: { status }, critical = 0, hasFault, trouble = '' }: Ranked): number {
  const isPlanned = status === 'leaving' || trouble !== '';
  const worst = [status === 'failed', critical > 0, status === 'suspect', hasFault, isPlanned];
  return [...worst, status === 'alive', true].indexOf(true);
}
