/** Answers another node's request for catalogue data. */

import { isAhead } from '../../catalogue/order.ts';
import { catalogueBounds } from '../../model/messages/catalogue-message.ts';
import type {
  CatalogueDeltas,
  CataloguePull,
  OwnerDelta,
  OwnerHead,
} from '../../model/messages/catalogue-message.ts';
import { randomInteger } from '../../utils/random.ts';
import type { CatalogueState } from './state.ts';

/**
 * Maximum size of the answer to a request for catalogue data. If a member's services do not all fit, the answer omits
 * that member. The requester notices the omission at its next catalogue comparison.
 */
const answerBytesMax = 16 * 1024 * 1024;

/**
 * Builds the answer to a request for catalogue data. `isKnown(owner)` is false while this node is still waiting for the
 * services of `owner`.
 */
export function answerToPull(
  state: CatalogueState,
  pull: CataloguePull,
  isKnown: (owner: string) => boolean,
): CatalogueDeltas {
  const deltas = owedDeltas(state, pull);
  if (!pull.isComplete) return { kind: 'catalogue-deltas', deltas };
  const sent = new Set(deltas.map(({ owner }) => owner));
  const isSure = (remote: OwnerHead): boolean => {
    const local = state.catalogue.head(remote.owner);
    if (local === undefined || local.epoch < remote.epoch || !isKnown(local.owner)) return false;
    return local.version === 0 || sent.has(local.owner) || !isAhead(local, remote);
  };
  const unsure = pull.heads.filter((head) => !isSure(head)).map(({ owner }) => owner);
  return { kind: 'catalogue-deltas', deltas, unsure };
}

/**
 * Returns the service changes that the requester lacks, up to the size limit. A member's changes are included
 * completely or not at all.
 */
function owedDeltas(state: CatalogueState, { isComplete, heads }: CataloguePull): OwnerDelta[] {
  const { catalogue, ctx } = state;
  const asked = new Map(heads.map((head) => [head.owner, head]));
  const offered = isComplete ? catalogue.currentHeads().map(({ owner }) => owner) : [];
  const owners = [...new Set([...offered, ...asked.keys()])];
  // Starts at a random member, so that the size limit does not always exclude the same members.
  const start = randomInteger(ctx.random, Math.max(1, owners.length));
  const deltas: OwnerDelta[] = [];
  let bytesFree = answerBytesMax;
  let entriesFree = catalogueBounds.messageEntriesMax;
  for (const owner of [...owners.slice(start), ...owners.slice(0, start)]) {
    if (deltas.length === catalogueBounds.messageOwnersMax) break;
    const delta = owedDelta(state, owner, asked.get(owner));
    if (delta === undefined) continue;
    const bytes = ctx.codec.deltaBytes(delta);
    const entries = delta.entries.length;
    if (bytes > bytesFree || entries > entriesFree) continue;
    bytesFree -= bytes;
    entriesFree -= entries;
    deltas.push(delta);
  }
  return deltas;
}

function owedDelta(
  { catalogue }: CatalogueState,
  owner: string,
  known: OwnerHead | undefined,
): OwnerDelta | undefined {
  const head = catalogue.head(owner);
  if (head === undefined || head.version === 0) return undefined;
  if (known !== undefined && !isAhead(head, known)) return undefined;
  return catalogue.sendableSince(owner, known);
}
