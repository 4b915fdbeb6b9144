/** Checks whether all live nodes see the same cluster. If they do not, describes one difference. */

import { formatAddress, sameAddress } from '../../model/addresses/address.ts';
import type { Member } from '../../model/members/member.ts';
import { describeTags } from '../tracing/describe.ts';
import { sameTags } from './node-checker.ts';
import type { SimulatedNode } from '../nodes/simulated-node.ts';

/**
 * The rules that decide whether the nodes agree. `gone` sets how they must see a member that has failed or left.
 * - `not-alive`: each node lists the member as failed or left, or does not list it.
 * - `agreed`: like `not-alive`, but all nodes that list the member must give it the same status.
 * - `same`: all nodes must list the member with the same status. This rule does not hold if a node joined after the
 *   member was gone.
 */
export interface ConvergenceRules {
  readonly gone: 'not-alive' | 'agreed' | 'same';
}

/** Whether a node is running, is not paused, and has not started to leave. */
export function isActive(node: SimulatedNode): boolean {
  return node.isUp && !node.isPaused && node.localState === 'alive';
}

/**
 * Finds differences between the nodes' member lists. The node that differed last time is checked first, because it
 * probably still differs.
 */
export class ConvergenceCheck {
  #laggard: SimulatedNode | undefined;

  /** Describes one way in which a live node's member list is wrong. Returns `undefined` if all lists are right. */
  difference(
    nodes: Iterable<SimulatedNode>,
    rules: ConvergenceRules = { gone: 'not-alive' },
  ): string | undefined {
    const truth = truthOf(nodes);
    if (typeof truth === 'string') return truth;
    const laggard = this.#laggard;
    if (laggard !== undefined && truth.live.get(laggard.name) === laggard) {
      const difference = differenceOf(laggard, truth);
      if (difference !== undefined) return difference;
    }
    for (const node of truth.live.values()) {
      const difference = differenceOf(node, truth);
      if (difference === undefined) continue;
      this.#laggard = node;
      return difference;
    }
    return rules.gone === 'not-alive' ? undefined : differenceOfGone(truth, rules.gone);
  }
}

interface Truth {
  readonly live: ReadonlyMap<string, SimulatedNode>;
  /** For each live node, the member record that the node keeps about itself. */
  readonly own: ReadonlyMap<string, Member>;
  /** The names of the paused nodes. The check accepts any status for a paused node. */
  readonly open: ReadonlySet<string>;
}

function truthOf(nodes: Iterable<SimulatedNode>): Truth | string {
  const live = new Map<string, SimulatedNode>();
  const own = new Map<string, Member>();
  const open = new Set<string>();
  for (const node of nodes) {
    if (node.isPaused) open.add(node.name);
    if (!isActive(node)) continue;
    const other = live.get(node.name);
    if (other !== undefined) return `${other.id} and ${node.id} are both named ${node.name}`;
    live.set(node.name, node);
    const self = node.members.get(node.name);
    if (self === undefined) return `${node.id} does not know itself`;
    own.set(node.name, self);
  }
  return { live, own, open };
}

function differenceOf(node: SimulatedNode, truth: Truth): string | undefined {
  const { members } = node;
  for (const [name, self] of truth.own) {
    const seen = members.get(name);
    if (seen === undefined || seen.memberState === 'none')
      return `${node.id} does not know ${name}`;
    if (seen === self && self.status === 'alive') continue;
    const difference = describeDifference(seen, self);
    if (difference !== undefined) return `${node.id} sees ${name} ${difference}`;
  }
  // All live nodes are listed correctly. Every other member must be paused, or be listed as left or failed.
  if (members.size === truth.own.size) return undefined;
  for (const [name, seen] of members) {
    if (seen.memberState === 'none' || truth.own.has(name) || truth.open.has(name)) continue;
    if (seen.status === 'left' || seen.status === 'failed') continue;
    return `${node.id} sees ${name} ${seen.status}, which is gone`;
  }
  return undefined;
}

function describeDifference(seen: Member, self: Member): string | undefined {
  if (seen.status !== 'alive') return `${seen.status}, expected alive`;
  if (!sameAddress(seen, self)) {
    return `at ${formatAddress(seen)}, expected ${formatAddress(self)}`;
  }
  if (!sameTags(seen.tags, self.tags)) {
    return `with tags ${describeTags(seen.tags)}, expected ${describeTags(self.tags)}`;
  }
  return undefined;
}

function differenceOfGone(truth: Truth, rule: 'agreed' | 'same'): string | undefined {
  const agreed = new Map<string, { readonly id: string; readonly status: string }>();
  const live = [...truth.live.values()];
  for (const node of live) {
    for (const [name, status] of goneOf(node, truth)) {
      const first = agreed.getOrInsert(name, { id: node.id, status });
      if (first.status !== status) {
        return `${node.id} remembers ${name} as ${status}, ${first.id} as ${first.status}`;
      }
    }
  }
  if (rule === 'agreed') return undefined;
  for (const [name, { id }] of agreed) {
    const other = live.find((node) => !goneOf(node, truth).has(name));
    if (other !== undefined) return `${id} remembers ${name}, ${other.id} does not`;
  }
  return undefined;
}

function goneOf(node: SimulatedNode, truth: Truth): ReadonlyMap<string, string> {
  const gone = new Map<string, string>();
  for (const [name, seen] of node.members) {
    if (seen.memberState === 'none' || truth.own.has(name) || truth.open.has(name)) continue;
    gone.set(name, seen.status);
  }
  return gone;
}
