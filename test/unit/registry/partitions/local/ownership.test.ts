/** What a server publishes and refuses, and whom it lists as holders. */

import assert from 'node:assert/strict';
import { it } from 'vitest';

import { jobsPerTurnMax } from '../../../../../src/registry/partitions/local/job-queue.ts';
import { play } from '../scenario.ts';
import type { Step } from '../scenario.ts';
import { instancesOf, Server, Time } from '../../../../support/partitions/partitions-fixture.ts';

it('an owner publishes exactly the partitions on its disk, and that the cluster is not new', async () => {
  const own = { stored: [200, 3, 41], startEmpty: 'if-new' } as const;
  const { claim } = (await play([{ count: 201, own, ms: 20 }])).server;
  assert.deepEqual([[...(claim?.stored ?? [])], claim?.age], [[3, 41, 200], 'old']);
});

it.each([
  [new Error('ENOSPC: no room'), 'copy-ENOSPC'],
  [new Error('the password is SECRET'), 'copy-'],
])('an owner publishes only the code of the error %s', async (error, failure) => {
  const act: Step['act'] = ({ partitions }) => partitions.reportBadCopy(1, error);
  const { server } = await play([
    { count: 2, copies: 1, own: { stored: [0, 1], startEmpty: 'never' } },
    { act, acquire: 'hangs' },
  ]);
  assert.deepEqual([server.claim?.held, server.claim?.failure], [new Set([0]), failure]);
});

it('an owner runs a limited number of calls, and aborts them when it is closed', async () => {
  const signals: AbortSignal[] = [];
  const own: Step['own'] = { acquire: (_, { signal }) => new Promise(() => signals.push(signal)) };
  (await play([{ count: 6, own: { ...own, startEmpty: 'always' } }])).server.partitions.close();
  assert.deepEqual(
    signals.map(({ aborted }) => aborted),
    [true, true, true, true],
  );
});

it('an owner lets the event loop turn between many calls that return at once', async () => {
  const time = new Time();
  const server = new Server(time, 'me', { count: 1_000 });
  const seen: number[] = [];
  let calls = 0;
  const acquire = (): void => {
    if (calls++ === 0) setImmediate(() => seen.push(calls));
  };
  await server.partitions.own({
    id: 'log',
    startEmpty: 'always',
    acquire,
    sync: false,
    release() {},
  });
  await time.run(100);
  // The remaining calls wait for no timer, which a test may have replaced.
  for (let turn = 0; turn < 4; turn += 1) await new Promise(setImmediate);
  assert.equal(calls, 1_000);
  await time.run(1_000);
  assert.deepEqual([seen, server.claim?.held.size], [[jobsPerTurnMax], 1_000]);
});

it('an owner aborts a release when an owner is suspected', async () => {
  const signals: AbortSignal[] = [];
  const own: Step['own'] = {
    startEmpty: 'always',
    release: (_, { signal }) => new Promise(() => signals.push(signal)),
  };
  await play([
    { own, see: 'a held, b held', self: { weight: 0 } },
    { see: 'a held, b held suspect' },
  ]);
  assert.equal(signals[0]?.aborted, true);
});

it.each([true, false])(
  'an owner confirms a planned restart only when it is published: %s',
  async (isPublished) => {
    let isConfirmed = false;
    const act = async (server: Server) => {
      server.isRefusing = !isPublished;
      await server.partitions.planRestart();
      isConfirmed = true;
    };
    await play([{}, { act }]);
    assert.equal(isConfirmed, isPublished);
  },
);

it('an owner gives up only the partitions that it is told to', async () => {
  const { server } = await play([{ count: 3, own: { stored: [], startEmpty: 'never' } }]);
  assert.deepEqual(server.partitions.giveUp([1]), [1]);
});

it('an owner lists the usable holders, the leaving ones last, and announces only changes', () => {
  const server = new Server(new Time(), 'me', { count: 1 });
  const seen: string[] = [];
  server.partitions.holders$.subscribe(({ holders }) =>
    seen.push(holders.map(({ node }) => node).join('')),
  );
  for (const b of ['held', 'held unsynced', 'held critical'])
    server.see(instancesOf(`a surplus, b ${b}`, 1));
  assert.deepEqual(seen, ['ba', 'a']);
});

it.each<[see: string, options: object, refusal: string | undefined]>([
  ['', { stored: [1], note: undefined, saveNote() {} }, 'count'],
  ['', { storedCount: 2 }, 'count'],
  ['', { stored: [0], note: undefined, saveNote() {} }, 'startEmpty'],
  ['', { stored: [], storedCount: 1, note: undefined, saveNote() {} }, 'startEmpty'],
  ['', { stored: [0], note: undefined, saveNote() {}, startEmpty: 'never' }, undefined],
  ['', { stored: ['0.log'] }, 'stored'],
  ['', { stored: 0 }, 'stored'],
  ['', { stored: [0], sync: undefined }, 'sync'],
  ['', { startEmpty: 'no' }, 'startEmpty'],
  ['', { stuckAfterMs: 0 }, 'stuckAfterMs'],
  ['a held count8', {}, 'count'],
  ['a held count8 unsigned', {}, undefined],
  ['a count8', {}, undefined],
  ['a held count8, b', {}, undefined],
])(
  'with the instances %j, own(%j) refuses only an option that conflicts or is invalid (refused: %s)',
  async (see, options, refusal) => {
    const server = new Server(new Time(), 'me', { count: 1 });
    server.see(instancesOf(see, 1));
    const owning = server.partitions.own({
      acquire() {},
      sync() {},
      stored: false,
      release() {},
      ...options,
    });
    assert.equal(
      await owning.catch((error: { details: { option: string } }) => error.details.option),
      refusal,
    );
  },
);

it('a second call of own for the same instance is refused', async () => {
  const { partitions } = (await play([{}])).server;
  await assert.rejects(partitions.own({ acquire() {}, sync: false, release() {} }), {
    code: 'ERR_STATE',
  });
});

it.each([
  ['', 8, 'unknown'],
  ['a count8', 8, 'new'],
  ['a held new count8, b count8', 8, 'new'],
  ['a held new, b', 1, 'old'],
  ['a held count8, b count8', 8, 'old'],
])('a cluster beside "%s" with %i partitions is %s', async (see, count, expected) => {
  const own = { stored: false, startEmpty: 'if-new' } as const;
  const { server } = await play([{ see, count, own, acquire: 'hangs' }]);
  assert.equal(server.claim?.age, expected);
});
