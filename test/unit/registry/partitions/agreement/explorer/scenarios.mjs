// A ballot is [epoch, round, next group]. Any disk may promise it at any time. `faults` limits their number in a run.
const move = {
  disks: 'abcd',
  group: 'a b c',
  ballots: [[1, 1, 'a b d']],
  answersLate: true,
  crashes: true,
  savesLate: true,
  faults: 1,
};
const rivals = {
  disks: 'abc',
  group: 'a b c',
  ballots: [
    [1, 1, 'a'],
    [1, 2, 'b'],
  ],
  crashes: true,
  faults: 1,
};
const skipped = { disks: 'abc', group: 'a b c', ballots: [[1, 1, 'c']], skips: 1 };
const witness = {
  disks: 'abw',
  group: 'a b ?w',
  ballots: [
    [1, 1, 'a'],
    [1, 2, 'b'],
  ],
  damages: 'ab',
  faults: 1,
};
const bad = {
  disks: 'abc',
  group: 'a b c',
  ballots: [
    [1, 1, 'a'],
    [2, 1, 'a c'],
  ],
  damages: 'abc',
  faults: 2,
};
const newBad = {
  disks: 'abc',
  group: 'a b',
  ballots: [[1, 1, 'c']],
  damages: 'abc',
  faults: 2,
  acquiresEarly: true,
};
const wiped = {
  disks: 'abcAB',
  group: 'a b c',
  ballots: [[1, 1, 'A b c']],
  wipes: 'ab',
  faults: 2,
};
const oldEpoch = {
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
const back = {
  disks: 'abc',
  group: 'a b',
  ballots: [
    [1, 1, 'c'],
    [2, 1, 'b'],
    [3, 1, 'a b'],
  ],
  acquiresEarly: true,
};
const asleep = {
  disks: 'abcd',
  group: 'a b d',
  ballots: [
    [1, 1, 'c'],
    [2, 1, 'b'],
    [3, 1, 'a b'],
  ],
  acquiresEarly: true,
};
const inherited = { disks: 'abc', group: 'a b c', epoch: 0, ballots: [[0, 1, 'a b']] };
const anew = {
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

export const scenarios = {
  'a write with receipts stays open while a copy is made anew': { ...anew, hasReceipts: true },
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
  'wiped disks under the same names': wiped,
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

// Each either replaces a text in agreement.ts, or breaks a duty of the caller.
export const removals = {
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
  'the sync before a vote': { scenario: move, broken: 'no sync' },
  'a vote is saved': { scenario: move, broken: 'unsaved vote' },
  'a promise is saved': { scenario: rivals, broken: 'unsaved promise' },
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
  'a new copy acquires': { scenario: back, broken: 'no acquire' },
  'it acquires in this epoch': { scenario: asleep, broken: 'old acquire' },
  'it waits for promises': {
    scenario: oldEpoch,
    from: '=== true && isSafe(row, received)',
    to: '=== true',
  },
  'a reused name answers too many': {
    scenario: wiped,
    from: 'if (row.group.some(isOther)) return tooMany;',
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
  'the epoch in a receipt': { scenario: anew, broken: 'slow write' },
  'the assumption about slow writes': { scenario: wiped, broken: 'slow write' },
};
