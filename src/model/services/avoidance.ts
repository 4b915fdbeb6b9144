/** What the callers of an instance think of it, and the words in which every view says that. */

import { namesText } from './names-text.ts';
import { placeOf } from './place.ts';
import { formatAge } from './status-history.ts';

/** Why a client avoids an instance: it is `slow` or `failing`, an `outlier`, `refusing` connections, or its node is `silent`. */
export type AvoidanceReason = 'slow' | 'failing' | 'outlier' | 'refusing' | 'silent';

/** A member whose clients avoid an instance. */
export interface AvoidingCaller {
  /** The name of the member. */
  readonly node: string;
  readonly reason: AvoidanceReason;
  /** Since when, in Unix milliseconds by this node's clock. It is exact to a second or two. */
  readonly since: number;
  /** How many more instances this member avoids than its answer had room for. Absent if the answer is complete. */
  readonly unlisted?: number;
}

/** An instance that at least one caller avoids now. */
export interface AvoidedInstance {
  readonly service: string;
  readonly node: string;
  readonly id: string;
  /** Ordered by name. */
  readonly callers: readonly AvoidingCaller[];
}

/** The callers of one instance in a few words. Its size does not grow with their number. */
export interface Avoidance {
  /** Such as `avoided by 3 callers: failing`. */
  readonly text: string;
  /** Such as `web-1, web-2, web-3 and 7 more`. */
  readonly callers: string;
  /** When the first of them began to avoid it. */
  readonly since: number;
}

export function avoidanceOf(callers: readonly AvoidingCaller[]): Avoidance {
  const reasons = [...new Set(callers.map(({ reason }) => reason))].toSorted();
  const count = `${callers.length} ${callers.length === 1 ? 'caller' : 'callers'}`;
  return {
    text: `avoided by ${count}: ${reasons.join(', ')}`,
    callers: namesText(callers.map(({ node }) => node)),
    since: callers.reduce((first, { since }) => Math.min(first, since), Infinity),
  };
}

/** The avoidances by {@link placeOf}. */
export function avoidancesOf(avoided: readonly AvoidedInstance[]): ReadonlyMap<string, Avoidance> {
  return new Map(avoided.map((one) => [placeOf(one), avoidanceOf(one.callers)]));
}

/** Formats `avoided by 2 callers: failing (web-1, web-2), for 40 s`. */
export function avoidanceText({ text, callers, since }: Avoidance, now: number): string {
  return `${text} (${callers}), for ${formatAge(now - since)}`;
}

/** Says that further instances are avoided, which no view can name. Returns `''` if the list is complete. */
export function unlistedText(avoided: readonly AvoidedInstance[]): string {
  const cut = avoided.flatMap(({ callers }) => callers.filter(({ unlisted }) => unlisted));
  const counts = new Set(cut.map(({ node, unlisted }) => `${unlisted} more by ${node}`));
  if (counts.size === 0) return '';
  return `The list of avoided instances is not complete, because an answer holds only about 100: ${namesText([...counts])}.`;
}
