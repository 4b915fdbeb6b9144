/** Which disks a copy remembers. */

import { describe, expect, it } from 'vitest';

import { parseNote } from '../../../../src/registry/partitions/disk-note.ts';
import { nodeOfMember } from '../../../../src/registry/partitions/peers.ts';
import { noteWith, play } from './scene.ts';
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

it.each([
  ['a held enough', 'held'],
  ['a held minority', 'wanted'],
])('a new copy beside "%s" is %s', async (see, state) => {
  const { server } = await play([{ copies: 3, see, own: { stored: [] } }]);
  expect(server.partitions.stateOf(0)).toBe(state);
});

it.for(['a,b', [{ node: 'a' }]])('quorumOf refuses %j as the list of nodes', async (asked) => {
  const { server } = await play([{ copies: 3, see: 'a held, b held' }]);
  expect(() => server.partitions.quorumOf(0, asked as never)).toThrow('array of strings');
});
