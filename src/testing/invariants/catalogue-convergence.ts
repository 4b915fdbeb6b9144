/** Compares the service catalogues of all live nodes, and describes the first difference that it finds. */

import type { CatalogueView } from '../../catalogue/view.ts';
import { sameBodies } from './catalogue-checker.ts';
import { describeHead, describeState, sameState, stateOf } from './catalogue-history.ts';
import type { OwnerState } from './catalogue-history.ts';
import { isActive } from './convergence.ts';
import type { SimulatedNode } from '../nodes/simulated-node.ts';

interface Holder {
  readonly node: SimulatedNode;
  readonly catalogue: CatalogueView;
  /** The services that this node itself offers. */
  readonly state: OwnerState;
}

/**
 * Describes the first mismatch in the service catalogues of the live nodes, or returns `undefined`. Each node must
 * offer exactly the services that the user registered there. All other nodes must have an exact copy of those services.
 * A node may keep the services of a failed member, but must drop those of a member that has left.
 */
export function differenceOfCatalogues(nodes: Iterable<SimulatedNode>): string | undefined {
  const holders = new Map<string, Holder>();
  const paused = new Set<string>();
  for (const node of nodes) {
    if (node.isPaused) paused.add(node.name);
    if (!isActive(node) || node.catalogue === undefined) continue;
    const { name, catalogue } = node;
    holders.set(name, { node, catalogue, state: stateOf(catalogue, name) });
  }
  const owners = [...holders.values()];
  return (
    first(owners, differenceFromWanted) ??
    // Compare epochs and versions before contents, because that is cheap and finds almost every difference.
    first(owners, (holder) => differenceOfHeads(holder, owners)) ??
    first(owners, (holder) => differenceOfStates(holder, owners)) ??
    first(owners, (holder) => leftover(holder, { holders, paused }))
  );
}

function first(
  holders: readonly Holder[],
  differenceOf: (holder: Holder) => string | undefined,
): string | undefined {
  for (const holder of holders) {
    const difference = differenceOf(holder);
    if (difference !== undefined) return difference;
  }
  return undefined;
}

function differenceFromWanted({ node, state }: Holder): string | undefined {
  const { wanted } = node.catalogueCopy;
  if (sameBodies(state, wanted)) return undefined;
  const ids = [...wanted.keys()].slice(0, 10).join(' ');
  return `${node.id} offers ${describeState(state)}, and was asked for {${ids}} (${wanted.size})`;
}

function differenceOfHeads(holder: Holder, owners: readonly Holder[]): string | undefined {
  for (const owner of owners) {
    const own = owner.catalogue.self;
    const seen = holder.catalogue.head(own.owner);
    if (seen?.epoch === own.epoch && seen.version === own.version) continue;
    // Version 0 means that the member has no services. In that case, the epochs are allowed to differ.
    if (own.version === 0 && (seen?.version ?? 0) === 0) continue;
    return `${holder.node.id} knows ${describeHead(seen)} of ${describeHead(own)}`;
  }
  return undefined;
}

function differenceOfStates(holder: Holder, owners: readonly Holder[]): string | undefined {
  for (const { catalogue, state } of owners) {
    const own = catalogue.self;
    const seen = stateOf(holder.catalogue, own.owner);
    if (sameState(seen, state)) continue;
    return `${holder.node.id} sees ${describeHead(own)} as ${describeState(seen)}, not ${describeState(state)}`;
  }
  return undefined;
}

/** Describes services that the node still holds, although their member is gone or has no registry. */
function leftover(
  { node, catalogue }: Holder,
  there: { readonly holders: ReadonlyMap<string, Holder>; readonly paused: ReadonlySet<string> },
): string | undefined {
  for (const head of catalogue.heads()) {
    if (there.holders.has(head.owner) || there.paused.has(head.owner)) continue;
    // A failed member may come back. So the catalogue hides its services from users, but does not delete them.
    if (node.statusOf(head.owner) === 'failed') continue;
    return `${node.id} keeps ${describeHead(head)} of a member that is gone`;
  }
  return undefined;
}
