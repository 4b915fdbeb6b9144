/** When a copy is made from a holder that has just appeared. */

import { expect, it } from 'vitest';

import { Arrivals } from '../../../../src/registry/partitions/arrivals.ts';
import { encodeNote } from '../../../../src/registry/partitions/disk-note.ts';
import { peerOf } from '../../../../src/registry/partitions/peers.ts';
import { play } from './scene.ts';
import type { Step } from './scene.ts';
import { instancesOf, Time } from './world.ts';

const empty = { stored: [], startEmpty: 'never' } as const;
const group = ['a', 'b', 'me'].map((node) => JSON.stringify([node, 'log']));
const groups = new Map([[0, group]]);
const withCopy = { note: encodeNote({ member: group[2], count: 1, founders: undefined, groups }) };

/** The server lists three others, which hold nothing yet, and then loses them. */
function cutOff(own: NonNullable<Step['own']>, see = ''): Step[] {
  return [{ copies: 3, own, see: 'a old, b old, c old' }, { see }];
}

it('does not tell an operator to give up a partition meanwhile', async () => {
  const { server } = await play([...cutOff(withCopy), { see: 'a held, c held' }]);
  expect(server.partitions.holds(0)).toBe(false);
  expect([server.claim?.outnumbered.size, server.claim?.awaited.size]).toEqual([0, 0]);
});

it('does not resume on the record of a stale instance', async () => {
  const { server } = await play([{ copies: 3, own: withCopy, see: 'a stored remembering stale' }]);
  expect(server.partitions.holds(0)).toBe(false);
});

it('does not abort a running copy when another holder returns', async () => {
  const { outcome } = await play([
    { copies: 5, own: empty, see: 'd old' },
    { see: 'a held, b held, c held', acquire: 'slow' },
    { see: 'a held, b held, c held, d held' },
  ]);
  expect(outcome).toBe('held (held): sync abcd');
});

it('does not retry from a holder that has returned since the latest review', async () => {
  const { outcome } = await play([
    { copies: 3, own: empty, see: 'a held, b held, c old', acquire: 'deaf', ms: 1_000 },
    // The aborted call ends 10 ms after the next step, and the review follows 10 ms later.
    { see: 'a held', ms: 99_030 },
    { see: 'a held minority, c held minority', acquire: 'works' },
  ]);
  expect(outcome).toBe('acquiring (wanted):');
});

it.each([
  [900, false],
  [1_200, true],
])(
  '%i ms after it was outnumbered, a copy has returned through a holder: %s',
  async (ms, holds) => {
    const { server } = await play([
      { copies: 3, own: { stored: [] }, see: 'a held, b held' },
      { see: 'a held, b held, c held surplus', sync: 'hangs' },
      { see: 'c held enough', ms },
    ]);
    expect(server.partitions.holds(0)).toBe(holds);
  },
);

it('recognises only the latest 1,024 processes that have gone', () => {
  const arrivals = new Arrivals(new Time(), () => {});
  const text = Array.from({ length: 1_025 }, (_, at) => `n${at} held`).join(', ');
  const peers = new Map(instancesOf(text, 3).map((one) => [peerOf(one)!.member, peerOf(one)!]));
  for (const listed of [peers, new Map(), peers]) arrivals.update(listed);
  expect([...peers.keys()].findLastIndex((member) => !arrivals.isReturning(member))).toBe(0);
});

it.each<[string, Step[]]>([
  ['a holder has just appeared', [{ copies: 3, own: empty, see: 'a held, b held', ms: 500 }]],
  [
    'a drain lingers',
    [
      { copies: 3, own: empty, see: 'a held, b held' },
      { self: { mode: 'draining' }, ms: 1_500 },
    ],
  ],
])('leaves no timer running if it is closed while %s', async (_, steps) => {
  const { server, time } = await play(steps);
  expect(time.timerCount).toBeGreaterThan(0);
  server.partitions.close();
  await time.run(0);
  expect(time.timerCount).toBe(0);
});
