/** Which disks a copy remembers. */

import { describe, expect, it } from 'vitest';

import { encodeNote, parseNote } from '../../../../src/registry/partitions/disk-note.ts';
import { nodeOfMember } from '../../../../src/registry/partitions/peers.ts';
import { membersWith, noteWith, play } from './scene.ts';
import type { Step } from './scene.ts';

const allStop: Step = {
  see: 'a draining stored, b draining held, c draining held',
  self: { mode: 'draining' },
};

it.each<[string, copies: number, Step, group: string]>([
  ['keeps a member that is away', 4, { see: 'b held, c held' }, 'a b c me'],
  ['forgets it when it is replaced', 3, { see: 'b held, c held' }, 'b c me'],
  [
    'does so in maintenance too',
    3,
    { see: 'b held, c held', self: { mode: 'maintenance' } },
    'b c me',
  ],
  ['keeps it while a holder owes a sync', 3, { see: 'b held, c held unsynced' }, 'a b c me'],
  ['keeps it while its own sync runs', 3, { see: 'b held, c held', sync: 'hangs' }, 'a b c me'],
  ['keeps it while a holder is suspected', 3, { see: 'b held, c held suspect' }, 'a b c me'],
  ['keeps a member that returns with its copy', 4, { see: 'a stored, b held, c held' }, 'a b c me'],
  ['forgets one that returns without it', 4, { see: 'a wanted, b held, c held' }, 'b c me'],
  ['forgets one that has handed over', 4, { see: 'a draining stored, b held, c held' }, 'b c me'],
  ['keeps that one to break a tie', 3, { see: 'a draining stored, b held' }, 'a b me'],
  ['keeps one in a planned restart', 4, { see: 'a restarting stored, b held, c held' }, 'a b c me'],
  ['keeps all if they stop together', 4, allStop, 'a b c me'],
  ['has only the heirs after a stop', 3, { see: 'a draining held, b held', stop: true }, 'b me'],
])('the group of a copy %s', async (_, copies, step, group) => {
  let note = '';
  const own = { stored: [], saveNote: (text: string) => (note = text) };
  const see = `a held, b held, c ${copies === 4 ? 'held' : 'wanted'}`;
  await play([{ copies, see, own }, step]);
  expect(parseNote('note', note).groups.get(0)?.map(nodeOfMember).join(' ')).toBe(group);
});

it.each<[Step, group: string]>([
  [{ see: 'a held, b held, c held', sync: 'hangs' }, 'a b me'],
  [{ see: 'a held, b held, c held stale', sync: 'hangs' }, 'a b me'],
  [{ see: 'a held, b held unsynced, c held' }, 'a b me'],
  [{ see: 'a held, b held, c held critical' }, 'a b me'],
  [{ see: 'a held, b held, c held' }, 'a b c me'],
])('one that appears as a holder joins the group when all have synced: %j', async (step, group) => {
  let note = '';
  const own = { stored: [], saveNote: (text: string) => (note = text) };
  await play([{ copies: 3, see: 'a held, b held', own }, step]);
  expect(parseNote('note', note).groups.get(0)?.map(nodeOfMember).join(' ')).toBe(group);
});

it.each([
  ['a stored', 'acquiring (stored wanted):'],
  ['a stored remembering', 'held (held): acquire stored'],
])('after a restart beside "%s", a copy keeps its group: %s', async (see, expected) => {
  const before = noteWith('a', 'b');
  let note = before;
  const own = { note, saveNote: (text: string) => (note = text) };
  const { outcome } = await play([{ copies: 3, see, own }]);
  expect(outcome).toBe(expected);
  expect(note).toBe(before);
});

it.each([
  ['a stored withB, b held minority remembering', 'held'],
  ['a stored withB, b held minority', 'acquiring'],
  ['a stored withB, b stored remembering', 'acquiring'],
  ['a stored withB, b held minority remembering critical', 'acquiring'],
  ['a stored withBAndE, b held minority remembering', 'acquiring'],
  ['a stored, b held minority remembering', 'acquiring'],
])(
  'a holder speaks for a member that has gone on with it alone: "%s" is %s',
  async (see, state) => {
    const { server } = await play([{ copies: 3, see, own: { note: noteWith('a', 'b', 'c') } }]);
    expect(server.partitions.stateOf(0)).toBe(state);
  },
);

it('a member that has gone on only with a holder that has forgotten this disk does not count', async () => {
  const see = 'a stored withB, b held minority, c stored remembering';
  const { server } = await play([{ copies: 3, see, own: { note: noteWith('a', 'b', 'c') } }]);
  expect(server.partitions.stateOf(0)).toBe('acquiring');
});

it('a copy that resumes fetches from the holders that are there', async () => {
  const first = {
    copies: 3,
    see: 'a held minority remembering',
    own: { note: noteWith('a', 'b') },
  };
  expect((await play([first])).outcome).toBe('held (held): acquire a, sync a');
});

it('an heir that fails after the hand-over stays in the group', async () => {
  let note = '';
  const own = { stored: [], saveNote: (text: string) => (note = text) };
  await play([
    { copies: 3, see: 'a held, b held', own },
    { self: { mode: 'draining' } },
    { see: 'a held enough' },
  ]);
  expect(parseNote('note', note).groups.get(0)?.map(nodeOfMember)).toEqual(['a', 'b', 'me']);
});

it.each<[Step, quorum: number]>([
  [{ sync: 'hangs' }, 3],
  [{ ms: 500 }, 3],
  [{}, 2],
])(
  'a copy that has missed a hand-over in maintenance needs all answers until it is synced: %j',
  async (step, quorum) => {
    const { server } = await play([
      { copies: 3, see: 'a held, b held', own: { stored: [] } },
      { see: 'a draining stored, b held, c held', self: { mode: 'maintenance' } },
      { see: 'b held, c held restarted', self: { mode: 'serving' }, ...step },
    ]);
    expect(server.partitions.quorumOf(0)).toBe(quorum);
  },
);

it.each([
  [3_000, 3],
  [6_000, 2],
])(
  '%i ms after its start, one of three holders of five copies needs %i answers',
  async (ms, quorum) => {
    const see = 'a held enough, b held enough';
    const { server } = await play([{ copies: 5, see, own: { stored: [] }, ms }]);
    expect([server.partitions.holds(0), server.partitions.quorumOf(0)]).toEqual([true, quorum]);
  },
);

it('a new server that has no copy does not raise the quorum of the holders', async () => {
  const first = { copies: 5, see: 'a held enough', own: { stored: [] }, acquire: 'hangs' } as const;
  const { server } = await play([first]);
  expect(server.partitions.quorumOf(0)).toBe(1);
});

it.each([
  ['a held minority withBAndE, b held maintenance, e stored', 'held'],
  ['a held minority withBAndE, c held maintenance, e stored', 'wanted'],
  ['a held minority withBAndE, b held maintenance suspect', 'wanted'],
])(
  'a holder is a source with half of its group, if most of that answers: "%s" is %s',
  async (see, state) => {
    const { server } = await play([{ copies: 3, see, own: { stored: [] }, ms: 6_000 }]);
    expect(server.partitions.stateOf(0)).toBe(state);
  },
);

it.each([
  ['c stored weightless', 'held'],
  ['c stored weightless unsynced', 'wanted'],
  ['c stored weightless wanted', 'wanted'],
  ['c stored', 'wanted'],
])(
  'half of a group is a source only when a third member has synced: "%s" is %s',
  async (c, state) => {
    const see = `a held minority withBCAndE, b held unsynced, ${c}`;
    const { server } = await play([{ copies: 3, see, own: { stored: [] }, ms: 6_000 }]);
    expect(server.partitions.stateOf(0)).toBe(state);
  },
);

describe('a new copy that a second one has joined, before the three old holders have synced,', () => {
  const old = 'held surplus weightless';
  const own = { stored: [] };
  const joined: Step[] = [
    { copies: 3, own, see: `a ${old}, b ${old}, c held, d wanted`, sync: 'hangs' },
    { see: `a ${old}, b ${old}, c held, d held` },
  ];
  const resyncing = 'stored unsynced weightless';

  it.each([
    [`a ${old}, b ${old}`, 3],
    [`b ${old}`, 4],
    [`a ${resyncing}, b ${resyncing}`, 5],
    [`a ${resyncing} restarted, b ${old}`, 4],
    [`a stored restarted weightless, b ${old}`, 3],
    [`a stored wanted weightless, b ${old}`, 4],
    [`a bad weightless, b ${old}`, 4],
    [`a ${resyncing} restarted, b ${resyncing} restarted`, 5],
  ])(
    'needs an answer from a disk that has each write: beside "%s", the quorum is %i',
    async (see, quorum) => {
      // The first look comes before the next review.
      for (const ms of [0, 3_000]) {
        const { server } = await play([...joined, { see: `${see}, c held, d held`, ms }]);
        expect(server.partitions.quorumOf(0)).toBe(quorum);
      }
    },
  );

  it('needs all answers if the sender has not asked an old holder', async () => {
    const { server } = await play(joined);
    expect(server.partitions.quorumOf(0, ['b', 'c', 'd', 'me'])).toBe(4);
  });

  it('no longer awaits one that has handed over, if that fails later', async () => {
    const rest = `b ${old}, c held, d held`;
    const { server } = await play([
      ...joined,
      { see: `a stored weightless maintenance, ${rest}` },
      { see: rest },
    ]);
    expect(server.partitions.quorumOf(0)).toBe(3);
  });

  it.each([
    ['a stored weightless, b stored weightless', 2],
    ['a weightless, b weightless', 2],
    ['a stored weightless restarting, b stored weightless restarting', 3],
    ['a wanted weightless, b wanted weightless', 3],
  ])(
    'drops at once those that have handed over: beside "%s", the quorum is %i',
    async (see, quorum) => {
      const { server } = await play([...joined, { see: `${see}, c held, d held` }]);
      expect(server.partitions.quorumOf(0)).toBe(quorum);
    },
  );

  it('serves with all holders while its sync fails for good', async () => {
    const failing: Step = { see: `b ${old}, c held, d held`, sync: 'fails', ms: 600_000 };
    const { server } = await play([...joined, failing]);
    expect([server.partitions.holds(0), server.partitions.quorumOf(0)]).toEqual([true, 4]);
  });

  it('goes on after giveUp, if two of them are gone', async () => {
    const gone: Step = { see: 'c held minority, d stored wanted', sync: 'works', ms: 10_000 };
    expect((await play([...joined, gone])).server.partitions.holds(0)).toBe(false);
    const { server } = await play([...joined, gone, { act: (one) => one.partitions.giveUp() }]);
    expect([server.partitions.holds(0), server.partitions.quorumOf(0)]).toEqual([true, 2]);
  });

  it('ceases to serve if two of them are gone', async () => {
    const { server } = await play([...joined, { see: 'c held, d held', ms: 500 }]);
    expect(server.partitions.holds(0)).toBe(false);
  });

  it('needs only most of its group after the sync', async () => {
    const synced: Step = { see: `a ${old}, b ${old}, c held restarted, d held`, sync: 'works' };
    const { server } = await play([...joined, synced, { see: 'c held, d held', sync: 'hangs' }]);
    expect([server.partitions.holds(0), server.partitions.quorumOf(0)]).toEqual([true, 3]);
  });
});

it.each([
  [
    3,
    'abcdef',
    'a held, b held, c stored wanted, d stored wanted, e stored wanted, f stored wanted',
    7,
  ],
  [3, 'abcdef', 'a held, b held, c held, d stored wanted, e stored wanted, f stored wanted', 4],
  [1, 'ab', '', 1],
])(
  'a group of %i copies with %s shrinks only when most of it has sent its writes: "%s" leaves %i',
  async (copies, first, see, size) => {
    let note = '';
    const own = { stored: [], saveNote: (text: string) => (note = text) };
    const all = Array.from(first, (node) => `${node} held surplus weightless`).join(', ');
    await play([{ copies, own, see: all }, { see }]);
    expect(parseNote('note', note).groups.get(0)).toHaveLength(size);
  },
);

it('a copy publishes no group while too few members have a copy to resume', async () => {
  const { server } = await play([
    { copies: 3, see: 'a wanted', own: { note: noteWith('a', 'b') } },
  ]);
  expect(server.claim?.groups.size).toBe(0);
});

it('a copy publishes its whole group, also the members that are away', async () => {
  const { server } = await play([
    { copies: 3, see: 'a stored', own: { note: noteWith('a', 'b') } },
  ]);
  expect(server.claim?.groups.size).toBe(2);
});

it.each([
  ['a held enough', 'held'],
  ['a held minority', 'wanted'],
])('a new copy beside "%s" is %s', async (see, state) => {
  const { server } = await play([{ copies: 3, see, own: { stored: [] } }]);
  expect(server.partitions.stateOf(0)).toBe(state);
});

it.each([
  ['a held minority withE, b held minority, c held minority', false],
  ['a held minority withE, b held minority, c held minority suspect', true],
])('beside "%s", a copy that belongs elsewhere tries to return: %s', async (see, returns) => {
  const first = { copies: 3, see, self: { weight: 0 }, own: { note: noteWith('a', 'b') } };
  const { server } = await play([{ ...first, sync: 'hangs' }]);
  expect(server.partitions.stateOf(0)).toBe(returns ? 'acquiring' : 'dormant');
});

it.for(['a,b', [{ node: 'a' }]])('quorumOf refuses %j as the list of nodes', async (asked) => {
  const { server } = await play([{ copies: 3, see: 'a held, b held' }]);
  expect(() => server.partitions.quorumOf(0, asked as never)).toThrow('array of strings');
});

describe('beside holders that have a group of four,', () => {
  it.each([
    ['a held minority moving, b held minority moving', 60_000, 'wanted'],
    ['a held minority moving, b held minority moving, c held minority moving', 500, 'held'],
    ['a held enough moving, b held enough moving', 500, 'held'],
    ['a held enough moving', 4_000, 'wanted'],
    ['a held enough moving', 6_000, 'held'],
  ])('a new copy that sees "%s" is, after %i ms, %s', async (see, ms, state) => {
    const weightless = see.replace('c held', 'c held weightless');
    const { server } = await play([{ copies: 3, see: weightless, own: { stored: [] }, ms }]);
    expect(server.partitions.stateOf(0)).toBe(state);
  });
});

it('a large group does not make a copy publish its other groups, which are served', async () => {
  const [served, large] = [membersWith(['a', 'b']), membersWith(['u', 'v', 'w', 'x', 'y'])];
  const groups = new Map([served, large].entries());
  const note = encodeNote({ member: served.at(-1), count: 8, founders: undefined, groups });
  const see = 'a held minority count8, b held minority count8';
  const { server } = await play([{ copies: 3, count: 8, see, own: { stored: [0, 1], note } }]);
  expect(server.claim).toMatchObject({ held: [0], largestGroup: 6, enough: new Set([0]) });
  expect(server.claim?.groups.size).toBe(0);
});

it('a holder does not count on suspected members, and so publishes its group', async () => {
  const { server } = await play([
    { copies: 3, see: 'a held, b held', own: { stored: [] } },
    { see: 'a held suspect, b held suspect' },
  ]);
  expect([server.claim?.enough?.size, server.claim?.groups.size]).toEqual([0, 2]);
});

it('less than half of a group is no source, even if the others have synced', async () => {
  const see = 'a held minority withBCAndE, x held, b stored weightless, c stored weightless';
  const { server } = await play([{ copies: 3, see, own: { stored: [] }, ms: 6_000 }]);
  expect(server.partitions.stateOf(0)).toBe('wanted');
});

it.each<[string, group: string, Step, ...Step[]]>([
  [
    'keeps its group if its last sync reaches only holders that stop too',
    'a b me',
    { see: 'a held draining, b held draining', self: { mode: 'draining' } },
  ],
  [
    'has only its new heirs after a second hand-over',
    'a me',
    { see: 'a held, b held' },
    { self: { mode: 'draining' } },
    { self: { mode: 'serving' } },
    { self: { mode: 'draining' }, see: 'a held, b held draining' },
  ],
])('a copy %s', async (_, group, first, ...steps) => {
  let note = noteWith('a', 'b');
  const own = { note, saveNote: (text: string) => (note = text) };
  await play([{ ...first, copies: 3, own }, ...steps]);
  expect(parseNote('note', note).groups.get(0)?.map(nodeOfMember).join(' ')).toBe(group);
});

it.each<[Step, quorum: number]>([
  [{ see: 'a held, b held', ms: 500 }, 3],
  [{ see: 'a held unsynced, b held', ms: 10_000 }, 3],
  [{ see: 'a held, b held', ms: 2_000 }, 2],
])('a copy from a lone holder needs its answer until it has synced: %j', async (step, quorum) => {
  const first = {
    copies: 3,
    see: 'a held enough old unsynced, b wanted',
    own: { stored: [] },
    ms: 100,
  };
  const { server } = await play([first, step]);
  expect(server.partitions.quorumOf(0)).toBe(quorum);
});
