/**
 * The rules by which the disks of one partition agree on their group. They need no clock, no I/O and no failure detector.
 * docs/internals/PARTITION-PROTOCOL.md has the proof. `agreement.test.ts` explores every state of small scenarios.
 *
 * A partition has one group in each epoch. The disks of one epoch choose the next group by single-decree Paxos (Lamport
 * 1998). A ballot contains its value, and all disks hear each other, so safety needs no leader. A replica votes only when
 * it has sent its records to the next group. From the start of that `sync`, its answers also demand most of that group.
 *
 * The caller must
 * - save a row before it publishes a `promised`, a `voted` or a `whole` of it, and never forget a row;
 * - take requests only while `copy` is `whole`.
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
export const majorityOf = (group: Group): number => Math.floor(group.length / 2) + 1;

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
  const [x, y] = [a?.next.join() ?? '', b?.next.join() ?? ''];
  return Number(x > y) - Number(x < y);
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

/** The members that have each record of the earlier epochs. A new copy is acquired from one of them, or more. */
export function sourcesOf(row: Row): Group {
  return replicasOf(row.group).filter((member) => !row.missed.includes(member));
}

/** Whether a copy may count as whole. Its `acquire` from `sourcesOf` must have begun in this epoch. */
export function mayJoin(self: Member, row: Row, received: ReceivedRows): boolean {
  if (row.copy !== 'none' || row.epoch < epochs.first) return false;
  // Promises that name this disk are younger than it is. So it cannot take an old epoch for the current one.
  return row.promised?.next.includes(self) === true && isSafe(row, received);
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

/** The members of the promised group for which a `sync` counts: if they lose its records, they know that they have. */
export function receiversOf(row: Row, received: ReceivedRows): Group {
  return replicasOf(row.promised?.next ?? []).filter(
    (member) => rowsOf([member], row, received)[0]?.copy === 'whole',
  );
}

/** `sent` are those of `receiversOf` that the `sync` has reached. The row must not have changed since that began. */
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
  // The others would take this answer for one from the disk that had this node's name before.
  const isOther = (member: Member): boolean => nodeOf(member) === nodeOf(self) && member !== self;
  if (row.group.some(isOther)) return tooMany;
  const quorums = groups.map(replicasOf).map((replicas, at) => {
    const needsAll = at === 0 && row.epoch === epochs.inherited;
    const needed = needsAll ? replicas.length : majorityOf(replicas);
    const strangers = asked.length - replicas.filter((one) => asked.includes(nodeOf(one))).length;
    return strangers + needed;
  });
  return Math.max(...quorums);
}
