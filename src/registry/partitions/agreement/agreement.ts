/**
 * The rules by which the disks of one partition agree on their group. They need no clock, no I/O and no failure detector.
 * docs/internals/PARTITION-PROTOCOL.md has the proof. `agreement.test.ts` explores every state of small scenarios.
 *
 * A partition has one group in each epoch. The disks of one epoch choose the next group by single-decree Paxos (Lamport
 * 1998). A ballot contains its value, and all disks hear each other, so safety needs no leader. A replica votes only when
 * it has sent its records to the next group. From the start of that `sync`, its answers also demand most of that group.
 * Each change of a row is a function of this file, and only `step.ts` calls those.
 */

/** `disk@node`. The disk votes, and the node answers requests. A witness only votes, and has an empty node. */
export type Member = string;
/** Sorted. It has at most one member for each disk, and for each node. The group of a ballot has a replica. */
export type Group = readonly Member[];

export interface Ballot {
  readonly round: number;
  readonly next: Group;
}

export interface Vote extends Ballot {
  /** The members of `next` that have all records of the voter. `undefined` if the voter has no copy. */
  readonly sent: Group | undefined;
}

/** What one disk knows of one partition. */
export interface Row {
  /** Only giving up begins a new era. */
  readonly era: number;
  /** Rises by one with each new group. `epochs` has those with which a partition can begin. */
  readonly epoch: number;
  readonly group: Group;
  /** The members that too few voters have reached. */
  readonly missed: Group;
  /** A `lost` copy has counted in this epoch, and cannot count again until the group has gone on without it. */
  readonly copy: 'none' | 'whole' | 'lost';
  readonly promised?: Ballot | undefined;
  readonly voted?: Vote | undefined;
  /** Whether the `sync` for the promised ballot has begun. This is neither saved nor published. */
  readonly isFenced?: boolean | undefined;
}

/** By disk, a row that it has published at any time, however long ago. It includes this disk's saved row. */
export type ReceivedRows = ReadonlyMap<string, Row>;

export const epochs = {
  /** The disk has never heard of the partition. */
  unknown: -2,
  /** No disk has brought a copy yet. The group is one witness, which admits the first disks that do. */
  vacant: -1,
  /** The copies are older than the group, so each may have records that the others lack. */
  inherited: 0,
  /** A new partition begins here. */
  first: 1,
} as const;

export const unknownRow: Row = {
  era: 0,
  epoch: epochs.unknown,
  group: [],
  missed: [],
  copy: 'none',
};

export const diskOf = (member: Member): string => member.slice(0, member.indexOf('@'));
export const nodeOf = (member: Member): string => member.slice(member.indexOf('@') + 1);
export const isWitness = (member: Member): boolean => member.endsWith('@');
export const replicasOf = (group: Group): Group => group.filter((member) => !isWitness(member));
export const majorityOf = (all: readonly unknown[]): number => Math.floor(all.length / 2) + 1;

export function hasDisk(group: Group, member: Member): boolean {
  const prefix = member.slice(0, member.indexOf('@') + 1);
  return group.some((other) => other.startsWith(prefix));
}

export function compareEpochs(a: Row, b: Row): number {
  return a.era - b.era || a.epoch - b.epoch;
}

/** No ballot is lower than any. */
export function compareBallots(a: Ballot | undefined, b: Ballot | undefined): number {
  const byRound = (a?.round ?? 0) - (b?.round ?? 0);
  if (byRound !== 0 || a?.next === b?.next) return byRound;
  const first = a?.next.join() ?? '';
  const second = b?.next.join() ?? '';
  if (first === second) return 0;
  return first < second ? -1 : 1;
}

/** The rows that these members have published for the same epoch. */
export function rowsOf(members: Group, row: Row, received: ReceivedRows): readonly Row[] {
  return members
    .map((member) => received.get(diskOf(member)))
    .filter((other): other is Row => other !== undefined && compareEpochs(other, row) === 0);
}

/** Moves on to a later epoch, if another disk knows one, or enough votes have chosen one. */
export function learn(self: Member, row: Row, received: ReceivedRows): Row {
  let latest = chosenAfter(row, received) ?? row;
  for (const other of received.values()) if (compareEpochs(other, latest) > 0) latest = other;
  if (latest === row) return row;
  const { era, epoch, group, missed } = latest;
  let { copy } = row;
  if (era !== row.era && copy === 'lost') copy = 'none';
  if (!hasDisk(replicasOf(group), self)) copy = 'none';
  if (hasDisk(missed, self)) copy = 'lost';
  return { era, epoch, group, missed, copy };
}

/** So many replicas include one that has answered any confirmed write. */
export function sendersMinOf(row: Row): number {
  const replicas = replicasOf(row.group);
  if (row.epoch === epochs.inherited) return replicas.length;
  return replicas.length - majorityOf(replicas) + 1;
}

function chosenAfter(row: Row, received: ReceivedRows): Row | undefined {
  for (const { voted: ballot } of rowsOf(row.group, row, received)) {
    if (ballot === undefined) continue;
    const votersAmong = (members: Group): readonly Row[] =>
      rowsOf(members, row, received).filter(({ voted }) => compareBallots(voted, ballot) === 0);
    if (votersAmong(row.group).length < majorityOf(row.group)) continue;
    const sent = votersAmong(replicasOf(row.group)).flatMap(({ voted }) =>
      voted?.sent ? [voted.sent] : [],
    );
    if (sent.length < sendersMinOf(row)) continue;
    const missed = replicasOf(ballot.next).filter(
      (member) => sent.filter((reached) => reached.includes(member)).length < sendersMinOf(row),
    );
    return { ...unknownRow, era: row.era, epoch: row.epoch + 1, group: ballot.next, missed };
  }
  return undefined;
}

/** Any disk may promise any ballot at any time: one that it has heard of, or one of its own. */
export function promise(row: Row, ballot: Ballot): Row {
  if (compareBallots(ballot, row.promised) <= 0) return row;
  return { ...row, promised: { round: ballot.round, next: ballot.next }, isFenced: false };
}

/** Whether most of the group has promised the same ballot, and no other group can have been chosen in a lower one. */
export function isSafe(row: Row, received: ReceivedRows): boolean {
  const { promised } = row;
  if (promised === undefined) return false;
  const promisers = rowsOf(row.group, row, received)
    .filter((other) => compareBallots(other.promised, promised) === 0)
    .sort((a, b) => compareBallots(a.voted, b.voted));
  // Each of these has the highest vote of some majority.
  return promisers
    .slice(majorityOf(row.group) - 1)
    .some(({ voted }) => voted === undefined || voted.next.join() === promised.next.join());
}

/** Whether a member of a first group may begin with what is on its disk. */
export function mayStart(self: Member, row: Row): boolean {
  return row.copy === 'none' && row.epoch <= epochs.first && hasDisk(replicasOf(row.group), self);
}

/** The members that have each record of the earlier epochs, unless their copies are among the `lost`. */
export function sourcesOf(row: Row, lost: Group): Group {
  return replicasOf(row.group).filter(
    (member) => !row.missed.includes(member) && !lost.includes(member),
  );
}

/**
 * Those of the `holders` from which this disk may acquire; `undefined` if it must wait. `lost` are members that have
 * published a lost copy in this epoch. A new copy needs any one of its sources, and a lost one needs all.
 */
export function sourcesFor(self: Member, row: Row, holders: Group, lost: Group): Group | undefined {
  const intact = sourcesOf(row, lost);
  const sources = holders.filter((holder) => holder !== self && hasDisk(intact, holder));
  if (row.copy === 'whole' || mayStart(self, row)) return sources;
  if (row.copy === 'lost') {
    // A lost copy leaves the group, and joins like a new one. It is restored in place only if too few are intact to vote.
    if (intact.length >= sendersMinOf(row)) return undefined;
    return sources.length < intact.length ? undefined : sources;
  }
  // An open write may have an answer from the replica with this node's name. It must not count in one epoch with this copy.
  const replicas = replicasOf(row.group);
  const isNameTaken = replicas.some((member) => nodeOf(member) === nodeOf(self));
  if (isNameTaken && replicas.length > 1) return undefined;
  // With fewer sources, no vote could follow.
  return row.epoch < epochs.first || sources.length < sendersMinOf(row) ? undefined : sources;
}

/** A member of a first group has opened its copy. */
export function start(self: Member, row: Row): Row {
  return mayStart(self, row) ? { ...row, copy: 'whole' } : row;
}

/** A new copy counts when its ballot is safe. Its `acquire` from `sourcesFor` must have begun in this epoch. */
export function join(self: Member, row: Row, received: ReceivedRows): Row {
  if (row.copy !== 'none' || row.epoch < epochs.first) return row;
  // Promises that name this disk are younger than it is. So it cannot take an old epoch for the current one.
  const mayJoin = row.promised?.next.includes(self) === true && isSafe(row, received);
  return mayJoin ? { ...row, copy: 'whole' } : row;
}

/** A lost copy has been acquired from all of `sourcesFor`. A record that only the lost copies had is gone. */
export function restore(row: Row): Row {
  return row.copy === 'lost' ? { ...row, copy: 'whole' } : row;
}

/** The copy is bad, or gone. */
export function lose(row: Row): Row {
  return row.copy === 'whole' ? { ...row, copy: 'lost', isFenced: false } : row;
}

/** Raises the fence, if this disk may vote. The `sync` for the vote must begin after that. */
export function fence(row: Row, received: ReceivedRows): Row {
  const hasVoted = compareBallots(row.voted, row.promised) === 0;
  return row.isFenced || hasVoted || !isSafe(row, received) ? row : { ...row, isFenced: true };
}

/** Lowers the fence, so that requests succeed while no vote is possible. A `sync` that has begun no longer counts. */
export function unfence(row: Row): Row {
  return row.isFenced ? { ...row, isFenced: false } : row;
}

/** The members of the promised group for which a `sync` to `reached` counts: if they lose its records, they know that they have. */
export function receiversOf(row: Row, received: ReceivedRows, reached: Group): Group {
  return replicasOf(row.promised?.next ?? []).filter(
    (member) => hasDisk(reached, member) && rowsOf([member], row, received)[0]?.copy === 'whole',
  );
}

/** `sent` is `receiversOf` at the start of the `sync`. The row must not have changed since then. */
export function vote(row: Row, sent: Group): Row {
  if (!row.isFenced || row.promised === undefined) return row;
  const voted = { ...row.promised, sent: row.copy === 'whole' ? sent : undefined };
  return { ...row, voted, isFenced: false };
}

/** How many of the `asked` nodes must answer, so that the answers include most of each group that is in force here. */
export function quorumOf(self: Member, row: Row, asked: readonly string[]): number {
  const tooMany = asked.length + 1;
  if (row.copy !== 'whole') return tooMany;
  const groups = [row.group];
  if (row.voted) groups.push(row.voted.next);
  if (row.isFenced && row.promised) groups.push(row.promised.next);
  // The others would take this answer for one from the other disk with this node's name.
  const isOther = (member: Member): boolean => nodeOf(member) === nodeOf(self) && member !== self;
  if (groups.some((group) => group.some(isOther))) return tooMany;
  const quorums = groups.map(replicasOf).map((replicas, at) => {
    const needsAll = at === 0 && row.epoch === epochs.inherited;
    const needed = needsAll ? replicas.length : majorityOf(replicas);
    const strangers =
      asked.length - replicas.filter((member) => asked.includes(nodeOf(member))).length;
    return strangers + needed;
  });
  return Math.max(...quorums);
}
