/** When a copy from the creation of a cluster may serve. */

import { describe, expect, it } from 'vitest';

import { encodeNote, parseNote } from '../../../../src/registry/partitions/disk-note.ts';
import { nodeOfMember } from '../../../../src/registry/partitions/peers.ts';
import { membersWith, noteWith, play } from './scene.ts';
import type { Step } from './scene.ts';

it('a first copy remembers the founders until the other owners have joined it', async () => {
  let note = '';
  const own = { stored: [], saveNote: (text: string) => (note = text) };
  const first = { copies: 3, see: 'a wanted, b wanted', own };
  await play([first]);
  expect(parseNote('note', note).founders?.map(nodeOfMember)).toEqual(['a', 'b', 'me']);
  await play([first, { see: 'a held, b wanted' }]);
  expect(parseNote('note', note).founders).toHaveLength(3);
  await play([first, { see: 'a held, b held' }]);
  expect(parseNote('note', note).founders).toBeUndefined();
});

const giveUp: Step = { act: ({ partitions }) => void partitions.giveUp() };

it('a founder with data in memory goes on creating without the other owners', async () => {
  const own = {
    stored: false,
    startEmpty: 'if-new',
    note: undefined,
    saveNote: undefined,
  } as const;
  const first = { copies: 3, see: 'a wanted, b wanted', own, acquire: 'fails' } as const;
  const { server } = await play([first, { see: '', acquire: 'works', ms: 60_000 }]);
  expect(server.partitions.holds(0)).toBe(true);
});

it.each<[string, Step, ...Step[]]>([
  ['has been given up on a server that was alone', { see: '' }, giveUp],
  [
    'has been given up on a founder, long after the creation',
    { see: 'a wanted, b wanted', acquire: 'fails' },
    { see: 'a held, b held', ms: 10_000 },
    { see: '', ms: 60_000 },
    { ...giveUp, acquire: 'works', ms: 60_000 },
  ],
  ['is the last one, and restarts', { see: '', own: { stored: [0], note: noteWith() } }],
])('a lone copy needs no founders if it %s', async (_, first, ...steps) => {
  let note = first.own?.note ?? '';
  const own = { stored: [], ...first.own, saveNote: (text: string) => (note = text) };
  const { server } = await play([{ ...first, copies: 3, own }, ...steps]);
  expect(server.partitions.holds(0)).toBe(true);
  expect(parseNote('note', note).founders).toBeUndefined();
});

describe('after a restart, a first copy that has heard of no other', () => {
  const note = encodeNote({ ...parseNote('note', noteWith()), founders: membersWith(['a', 'b']) });
  const first = { copies: 3, see: 'a resumed stored', own: { note }, ms: 10_000 };

  it('waits for all founders, and names those that are missing', async () => {
    const { server } = await play([first]);
    expect(server.partitions.holds(0)).toBe(false);
    expect([...server.claim!.awaited.keys()]).toEqual(['b']);
  });

  it.each([
    ['b stored weightless', 500, 3],
    ['b stored weightless', 2_000, 1],
    ['b stored weightless unsynced', 20_000, 3],
    ['b stored wanted', 20_000, 3],
  ])(
    'needs all copies for a quorum, until they have synced: beside "%s", after %i ms, %i',
    async (b, ms, quorum) => {
      const { server } = await play([
        first,
        { see: `a resumed stored weightless, ${b} resumed`, ms },
      ]);
      expect([server.partitions.holds(0), server.partitions.quorumOf(0)]).toEqual([true, quorum]);
    },
  );
});

describe('a first copy', () => {
  const first: Step = { copies: 3, see: 'a wanted, b wanted', own: { stored: [] } };

  it.each([
    ['a wanted weightless, b wanted weightless', 3],
    ['a weightless, b weightless', 2],
  ])('whose first owners are displaced as "%s" needs %i answers', async (former, quorum) => {
    const { server } = await play([first, { see: `${former}, c held, d wanted` }]);
    expect(server.partitions.quorumOf(0)).toBe(quorum);
  });

  it('forgets the founders when a displaced owner no longer wants the partition', async () => {
    let note = '';
    await play([
      { ...first, own: { stored: [], saveNote: (text: string) => (note = text) } },
      { see: 'a held, b wanted weightless, c held' },
      { see: 'a held, b weightless, c held' },
    ]);
    expect(parseNote('note', note).founders).toBeUndefined();
  });

  it('that has met one of two others resumes beside it, without the founders that were no owners', async () => {
    const { server } = await play([
      { ...first, see: 'a wanted, b wanted, c weightless' },
      { see: 'a held, b wanted, c weightless' },
      { see: 'b wanted', ms: 60_000 },
      { see: 'a stored remembering, b wanted' },
    ]);
    expect(server.partitions.holds(0)).toBe(true);
  });

  it('also waits for owners that came after the founders', async () => {
    const founders = 'a weightless, b weightless';
    const { outcome, server } = await play([
      first,
      { see: `${founders}, c wanted, d wanted` },
      { see: founders },
      { ms: 60_000 },
    ]);
    expect(outcome).toBe('acquiring (stored wanted):');
    expect([...server.claim!.awaited.keys()].sort()).toEqual(['c', 'd']);
  });

  const founded = { member: membersWith([])[0], count: 1, founders: membersWith(['a', 'b', 'c']) };
  const uncreated = { stored: [], note: encodeNote({ ...founded, groups: new Map() }) };

  it.each([
    ['b draining', true],
    ['b draining stored', false],
  ])('resumes without a founder that has left as "%s": %s', async (leaver, resumes) => {
    const note = encodeNote({ ...founded, groups: new Map([[0, membersWith([])]]) });
    const before = { copies: 3, see: `a resumed stored, ${leaver} resumed`, own: { note } };
    const { server } = await play([
      before,
      { see: 'a resumed stored' },
      { see: 'a resumed stored, c resumed stored' },
    ]);
    expect(server.partitions.holds(0)).toBe(resumes);
  });

  it('does not serve after a restart, if a new server takes the cluster for new', async () => {
    const { server } = await play([{ copies: 3, see: 'x new wanted', own: uncreated }]);
    expect(server.partitions.holds(0)).toBe(false);
  });

  it('starts as new after a restart beside all founders, also if it may lose its data', async () => {
    const own = { ...uncreated, startEmpty: 'always' } as const;
    const { outcome } = await play([
      { copies: 3, see: 'a resumed, b resumed, c resumed', own, self: { weight: 1_000 } },
    ]);
    expect(outcome).toContain('acquire new');
  });

  it('serves after a restart without the founders, if it is given up once', async () => {
    const { outcome } = await play([{ copies: 3, see: '', own: uncreated }, giveUp]);
    expect(outcome).toBe('held (held): acquire lost');
  });

  it('that has met three of four copies resumes after a restart if less than half are missing', async () => {
    const note = encodeNote({ ...founded, groups: new Map([[0, membersWith(['a', 'b'])]]) });
    const holdsBeside = async (see: string) =>
      (await play([{ copies: 4, see, own: { note } }])).server.partitions.holds(0);
    expect(await holdsBeside('a stored remembering')).toBe(false);
    expect(await holdsBeside('a stored remembering, b stored remembering')).toBe(true);
  });
});
