/** Counts the problems among the summaries of services and nodes, and sorts the nodes. */

import { isLongGone } from '../src/model/members/long-gone.ts';
import type { ServiceCondition } from '../src/model/services/service-summary.ts';
import type { NodeSummary, ShownNode } from '../src/ports/ui/protocol.ts';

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

/** Whether a node failed so long ago that it no longer counts as trouble. */
export function hasFailedLongAgo({ status, since }: ShownNode, now: number): boolean {
  return status === 'failed' && isLongGone({ goneSince: since }, now);
}

/** What decides a node's place in a list. A node at an earlier time has only its status. */
type Ranked = { readonly node: ShownNode } & Partial<Omit<NodeSummary, 'node'>>;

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
