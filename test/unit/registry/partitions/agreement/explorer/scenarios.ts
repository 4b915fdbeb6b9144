/** What the explorer plays, and the rules without which it must find a fault. */

/**
 * In a group, `a` is the disk a on the node a, `?a` is that disk as a witness, and `a>x` is that disk on the node x.
 * `A` is an unused disk on the node a.
 */
export interface Scenario {
  readonly disks: string;
  readonly group: string;
  /** Any disk may promise any of these at any time. */
  readonly ballots: readonly (readonly [epoch: number, round: number, next: string])[];
  /** The first epoch, by default 1. */
  readonly epoch?: number;
  /** Whether the first group has yet to open its copies. */
  readonly isNew?: boolean;
  /** The unused disks that run from the start, beside the disk with their node's name. */
  readonly namesakes?: string;
  /** What keeps an answer from counting for a copy that is made anew on its node. By default, writes `end in time`. */
  readonly openWrites?: 'end in time' | 'have receipts' | 'count';
  readonly answersLate?: boolean;
  /** Whether a disk may acquire before its ballot is safe. */
  readonly acquiresEarly?: boolean;
  /** Whether a disk may publish an epoch that it has not saved. */
  readonly savesLate?: boolean;
  /** How many members of the next group a vote may leave out. */
  readonly skips?: number;
  /** How many of the faults below may happen in one run. */
  readonly faults?: number;
  readonly crashes?: boolean;
  /** The disks whose copies may turn bad. */
  readonly damages?: string;
  /** The disks that an unused one may replace. */
  readonly wipes?: string;
  readonly renames?: Readonly<Record<string, string>>;
  /** A duty that the caller of `step` neglects. */
  readonly skipsDuty?: 'sync' | 'save a vote' | 'save a promise';
}

/** Replaces a text of agreement.ts or step.ts, unless the scenario itself breaks the rule. */
interface Removal {
  readonly scenario: Scenario;
  readonly from?: string;
  readonly to?: string;
}

const move: Scenario = {
  disks: 'abcd',
  group: 'a b c',
  ballots: [[1, 1, 'a b d']],
  answersLate: true,
  crashes: true,
  savesLate: true,
  faults: 1,
};
const rivals: Scenario = {
  disks: 'abc',
  group: 'a b c',
  ballots: [
    [1, 1, 'a'],
    [1, 2, 'b'],
  ],
  crashes: true,
  faults: 1,
};
const skipped: Scenario = { disks: 'abc', group: 'a b c', ballots: [[1, 1, 'c']], skips: 1 };
const witness: Scenario = {
  disks: 'abw',
  group: 'a b ?w',
  ballots: [
    [1, 1, 'a'],
    [1, 2, 'b'],
  ],
  damages: 'ab',
  faults: 1,
};
const bad: Scenario = {
  disks: 'abc',
  group: 'a b c',
  ballots: [
    [1, 1, 'a'],
    [2, 1, 'a c'],
  ],
  damages: 'abc',
  faults: 2,
};
const newBad: Scenario = {
  disks: 'abc',
  group: 'a b',
  ballots: [[1, 1, 'c']],
  damages: 'abc',
  faults: 2,
  acquiresEarly: true,
};
const oldEpoch: Scenario = {
  disks: 'abcB',
  group: 'a',
  ballots: [
    [1, 1, 'a B'],
    [1, 2, 'a b c'],
    [2, 1, 'a c B'],
  ],
  wipes: 'b',
  faults: 1,
};
const back: Scenario = {
  disks: 'abc',
  group: 'a b',
  ballots: [
    [1, 1, 'c'],
    [2, 1, 'b'],
    [3, 1, 'a b'],
  ],
  acquiresEarly: true,
};
const asleep: Scenario = {
  disks: 'abcd',
  group: 'a b d',
  ballots: [
    [1, 1, 'c'],
    [2, 1, 'b'],
    [3, 1, 'a b'],
  ],
  acquiresEarly: true,
};
const inherited: Scenario = { disks: 'abc', group: 'a b c', epoch: 0, ballots: [[0, 1, 'a b']] };
const anew: Scenario = {
  disks: 'abcA',
  group: 'a b c',
  ballots: [
    [1, 1, 'b c'],
    [2, 1, 'a b c'],
    [2, 1, 'A b c'],
  ],
  damages: 'a',
  wipes: 'a',
  faults: 1,
};

const reusedName: Scenario = {
  ...anew,
  ballots: [...anew.ballots, [1, 1, 'A b c']],
  openWrites: 'have receipts',
};
const secondInstance: Scenario = {
  disks: 'aA',
  group: 'a',
  ballots: [[1, 1, 'A']],
  namesakes: 'A',
  openWrites: 'have receipts',
  answersLate: true,
};
const restored: Scenario = {
  disks: 'abc',
  group: 'a b c',
  ballots: [],
  damages: 'abc',
  faults: 2,
  openWrites: 'have receipts',
  answersLate: true,
};

export const scenarios: Record<string, Scenario> = {
  'a write with receipts stays open while a copy is made anew': reusedName,
  'a second instance on the node of the only replica': secondInstance,
  'most copies are lost, and restored in place': restored,
  'one move, with late answers, a crash and unsaved learning': move,
  'two members replaced at once': { disks: 'abcde', group: 'a b c', ballots: [[1, 1, 'a d e']] },
  'three rival ballots': {
    disks: 'abc',
    group: 'a b c',
    ballots: [
      [1, 1, 'a'],
      [1, 2, 'b'],
      [1, 3, 'a'],
    ],
  },
  'rival ballots and a crash': rivals,
  'a voter skips a new member': {
    disks: 'abcd',
    group: 'a b c',
    ballots: [[1, 1, 'a d']],
    skips: 1,
  },
  'the voters skip a member that stays': skipped,
  'two copies and a witness, with rivals': witness,
  'bad copies': bad,
  'a new copy turns bad': newBad,
  'a wiped disk is removed, and then added': {
    disks: 'abcA',
    group: 'a b c',
    ballots: [
      [1, 1, 'b c'],
      [2, 1, 'A b c'],
    ],
    wipes: 'a',
    faults: 1,
  },
  'a wiped disk hears an old epoch': oldEpoch,
  'a disk under a new name': {
    disks: 'abc',
    group: 'a b c',
    ballots: [[1, 1, 'a>x b c']],
    renames: { a: 'x' },
    faults: 1,
  },
  'away and back: a read across three moves': back,
  'a disk sleeps through a move, and two disks come back': asleep,
  'a new partition': {
    disks: 'abcd',
    group: 'a b c',
    isNew: true,
    ballots: [[1, 1, 'a b d']],
    damages: 'a',
    faults: 1,
  },
  'inherited copies': inherited,
  'rival copies for a vacant partition': {
    disks: 'bcw',
    group: '?w',
    epoch: -1,
    ballots: [
      [-1, 1, 'b'],
      [-1, 1, 'b c'],
      [0, 1, 'b'],
    ],
    crashes: true,
    faults: 1,
  },
};

export const removals: Record<string, Removal> = {
  'the fence during the sync': {
    scenario: move,
    from: 'if (row.isFenced && row.promised) groups.push(row.promised.next);',
  },
  'the fence after the vote': {
    scenario: move,
    from: 'if (row.voted) groups.push(row.voted.next);',
  },
  'strangers raise the quorum': {
    scenario: move,
    from: 'return strangers + needed;',
    to: 'return needed;',
  },
  'the sync before a vote': { scenario: { ...move, skipsDuty: 'sync' } },
  'a vote is saved': { scenario: { ...move, skipsDuty: 'save a vote' } },
  'a promise is saved': { scenario: { ...rivals, skipsDuty: 'save a promise' } },
  'promises only rise': {
    scenario: rivals,
    from: 'compareBallots(ballot, row.promised) <= 0',
    to: 'compareBallots(ballot, row.promised) === 0',
  },
  'earlier votes bind': {
    scenario: rivals,
    from: 'voted === undefined || voted.next.join() === promised.next.join()',
    to: 'true',
  },
  'a majority promises': { scenario: rivals, from: '.slice(majorityOf(row.group) - 1)', to: '' },
  'a majority votes': {
    scenario: witness,
    from: 'if (votersAmong(row.group).length < majorityOf(row.group)) continue;',
  },
  'enough voters have a copy': {
    scenario: bad,
    from: 'replicas.length - majorityOf(replicas) + 1',
    to: '1',
  },
  'a missed member is lost': {
    scenario: skipped,
    from: "if (hasDisk(missed, self)) copy = 'lost';",
  },
  'a leaver stops': {
    scenario: asleep,
    from: "if (!hasDisk(replicasOf(group), self)) copy = 'none';",
  },
  'a lost copy waits for the next epoch': {
    scenario: newBad,
    from: "copy: 'lost', isFenced",
    to: "copy: 'none', isFenced",
  },
  'a receiver is whole in this epoch': {
    scenario: back,
    from: "rowsOf([member], row, received)[0]?.copy === 'whole'",
    to: 'true',
  },
  'a new copy acquires': { scenario: back, from: 'if (!isAcquiring) return state;' },
  'it acquires in this epoch': {
    scenario: asleep,
    from: 'compareEpochs(row, state.row) === 0 && ',
  },
  'it waits for promises': {
    scenario: oldEpoch,
    from: '=== true && isSafe(row, received)',
    to: '=== true',
  },
  'a reused name answers too many': {
    scenario: secondInstance,
    from: 'groups.some(',
    to: 'groups.slice(1).some(',
  },
  'so does the name of the next replica': {
    scenario: secondInstance,
    from: 'groups.some(',
    to: 'groups.slice(0, 1).some(',
  },
  'all inherited copies answer': {
    scenario: inherited,
    from: 'at === 0 && row.epoch === epochs.inherited',
    to: 'false',
  },
  'all inherited copies vote': {
    scenario: inherited,
    from: 'if (row.epoch === epochs.inherited) return replicas.length;',
  },
  'the epoch in a receipt': { scenario: { ...anew, openWrites: 'count' } },
  'a disk joins after the replica with its name has left': {
    scenario: reusedName,
    from: 'if (isNameTaken && replicas.length > 1) return undefined;',
  },
  'only a replica is a source': { scenario: asleep, from: ' && hasDisk(intact, holder)' },
  'a sync counts only for its row': {
    scenario: move,
    from: 'sending: undefined',
    to: 'sending: state.sending',
  },
  'a vote names only whom the sync has reached': {
    scenario: move,
    from: 'hasDisk(reached, member) && ',
  },
  'a copy is restored only if too few are intact': {
    scenario: restored,
    from: 'if (intact.length >= sendersMinOf(row)) return undefined;',
  },
  'it is restored from all intact copies': {
    scenario: restored,
    from: 'sources.length < intact.length',
    to: 'false',
  },
};
