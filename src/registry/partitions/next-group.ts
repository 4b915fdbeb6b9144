/** Decides which of its former holders a group keeps. */

export interface FormerHolder {
  readonly member: string;
  /** It has drained for good. */
  readonly hasLeft: boolean;
  /** It runs, has sent all its writes, and does not want the partition back. */
  readonly hasHandedOver: boolean;
  /** It runs without a copy, and the holders have synced since. */
  readonly isEmpty: boolean;
  readonly wantsCopy: boolean;
}

export interface GroupState {
  readonly copies: number;
  /** The members that hold the partition, with this disk. */
  readonly holders: readonly string[];
  /** How many of them are not suspected. */
  readonly aliveCount: number;
  /** How many of them are critical or in maintenance. */
  readonly unusableCount: number;
  /** Whether they have synced, and have each confirmed write. */
  readonly hasAllWrites: boolean;
  readonly former: readonly FormerHolder[];
  /** The `spare` that was noted since the group last changed. */
  readonly spare: string | undefined;
}

export interface NextGroup {
  readonly members: readonly string[];
  /**
   * A former holder that only breaks a tie. A single disk notes one for later, because the next holder that it sees may be
   * out of date, and never vote for it.
   */
  readonly spare: string | undefined;
}

export function nextGroup(state: GroupState): NextGroup {
  const { copies, former, aliveCount, unusableCount } = state;
  const members = new Set([...state.holders, ...membersOf(stillNeeded(state))]);
  const candidates = membersOf([...former.filter(({ hasLeft }) => hasLeft), ...former]);
  // Holders that are critical or in maintenance get no `sync`, so they must not become a majority by themselves.
  for (const member of candidates) if (unusableCount > members.size / 2) members.add(member);
  // An even group that is short of holders keeps one former holder, whose disk can break a tie.
  const spare = candidates.concat(state.spare ?? []).find((member) => !members.has(member));
  const isAdded = spare !== undefined && members.size % 2 === 0 && aliveCount < copies;
  if (isAdded) members.add(spare);
  const isSpare = members.size === 1 || (isAdded && former.length === 1);
  return { members: [...members], spare: isSpare ? spare : undefined };
}

/** The former holders whose disks may have writes that most of the others lack. */
function stillNeeded(state: GroupState): FormerHolder[] {
  const { copies, holders, aliveCount, hasAllWrites, spare } = state;
  // The spare has long been replaced or has left, so it says nothing about the members that have failed since.
  const former = state.former.filter(({ member }) => member !== spare);
  const leaverCount = former.filter(({ hasLeft }) => hasLeft).length;
  const isComplete = aliveCount + leaverCount >= copies;
  // A leaver has sent all that it had, and remembers only its heirs. If they kept an absent member in its place, each of
  // the two could form a majority with another heir.
  if (isComplete && (hasAllWrites || leaverCount > 0)) return [];
  // A member releases its copy to `copies` holders. After a cut, they may be listed later than its empty claim.
  const knowsHeirs = holders.length + former.filter(({ isEmpty }) => !isEmpty).length >= copies;
  const isGone = ({ hasLeft, isEmpty, wantsCopy, hasHandedOver }: FormerHolder): boolean =>
    hasLeft || (isEmpty && (wantsCopy || knowsHeirs)) || (isComplete && hasHandedOver);
  return former.filter((one) => !isGone(one));
}

function membersOf(former: readonly FormerHolder[]): string[] {
  return former.map(({ member }) => member);
}
