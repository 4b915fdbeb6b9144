/** When a copy is made from a holder that has just appeared. */

import { expect, it } from 'vitest';

import { encodeNote } from '../../../../src/registry/partitions/disk-note.ts';
import { play } from './scene.ts';
import type { Step } from './scene.ts';
import { instancesOf, Server, Time } from './world.ts';

const unused = { stored: [] };
const empty = { stored: [], startEmpty: 'never' } as const;
const group = ['a', 'b', 'me'].map((node) => JSON.stringify([node, 'log']));
const groups = new Map([[0, group]]);
const withCopy = { note: encodeNote({ member: group[2], count: 1, founders: undefined, groups }) };

it.each([
  [4_900, 'wanted'],
  [5_100, 'held'],
])('%i ms after too few holders are back from a cut, a new copy is %s', async (ms, state) => {
  const { server } = await play([
    { copies: 3, own: empty, see: '' },
    { see: 'a held, b held', ms },
  ]);
  expect(server.partitions.stateOf(0)).toBe(state);
});

it('does not tell an operator to give up a partition meanwhile', async () => {
  const { server } = await play([{ copies: 3, own: withCopy, see: '' }, { see: 'a held, c held' }]);
  expect(server.partitions.holds(0)).toBe(false);
  expect([server.claim?.outnumbered.size, server.claim?.awaited.size]).toEqual([0, 0]);
});

it.each<[string, Step, Step]>([
  ['this server has just started', { own: empty, ms: 500 }, { see: 'a held, b held' }],
  ['the cluster may be new', { own: unused }, { see: 'a held, b held' }],
  ['they have restarted', { own: empty }, { see: 'a stored, b stored', ms: 100 }],
  ['all copies are among them', { own: empty }, { see: 'a held, b held, c held surplus' }],
  ['its own copy may resume', { own: withCopy }, { see: 'a held minority remembering', ms: 1_100 }],
])('copies at once from holders that appear if %s', async (_, first, second) => {
  const last = { see: second.see!.replaceAll('stored', 'held'), ms: 200 };
  const { server } = await play([{ copies: 3, see: '', ...first }, { ms: 0, ...second }, last]);
  expect(server.partitions.holds(0)).toBe(true);
});

it('does not abort a running copy when another holder returns', async () => {
  const { outcome } = await play([
    { copies: 5, own: empty, see: 'a held, b held, c held', acquire: 'slow' },
    { see: 'a held, b held, c held, d held' },
  ]);
  expect(outcome).toBe('held (held): sync abcd');
});

it('does not retry from a holder that has appeared since the latest review', async () => {
  const { outcome } = await play([
    { copies: 3, own: empty, see: 'a held, b held', acquire: 'deaf', ms: 1_000 },
    // The aborted call ends 10 ms after the next step, and the review follows 10 ms later.
    { see: 'a held', ms: 99_030 },
    { see: 'a held minority, c held minority', acquire: 'works' },
  ]);
  expect(outcome).toBe('acquiring (wanted):');
});

it('leaves no timer running when it is closed', async () => {
  const time = new Time();
  const server = new Server(time, 'me', { count: 1, copies: 3 });
  const calls = { saveNote() {}, acquire() {}, sync() {}, release() {} };
  await server.partitions.own({ id: 'log', note: undefined, ...empty, ...calls });
  await time.run(3_000);
  server.see(instancesOf('a held, b held', 3));
  await time.run(100);
  expect(time.timerCount).toBeGreaterThan(0);
  server.partitions.close();
  await time.run(0);
  expect(time.timerCount).toBe(0);
});
