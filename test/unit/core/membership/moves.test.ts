/** When a node checks the old address of a name that another address claims, and what it then decides. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  contestMsMax,
  contestsMax,
  deadMessageDelayMs,
  massMoveNames,
} from '../../../../src/core/membership/name-contests.ts';
import { cases } from '../../../support/runner/cases.ts';
import {
  addressOf,
  alive,
  aliveWith,
  crowd,
  entryOf,
  stateOf,
  tagsOf,
} from '../../../support/engine/messages.ts';
import type { Claim } from '../../../support/engine/messages.ts';
import { Harness } from '../../../support/engine/harness.ts';

/** No probe, gossip or reconnect contacts an old address. */
const quiet = { gossipToTheDeadMs: 1e7, gossipNodes: 0, reconnectIntervalMs: 1e7 };
const unprobed = { ...quiet, probeIntervalMs: 1e7 };

const movedTo = (name: string) => ({ ...addressOf(name), port: 8000 });
const hasMoved = (harness: Harness, name: string): boolean => harness.member(name)?.port === 8000;
const checks = (harness: Harness, name: string) => harness.dialled('ping', addressOf(name));

function claim(harness: Harness, name: string, said: Claim = {}, isByState = false): void {
  harness.peers.host(name, 'answers', movedTo(name));
  const message = aliveWith(name, { incarnation: 2, ...said, address: movedTo(name) });
  if (isByState) harness.merge(stateOf([entryOf(message)]));
  else harness.hear('w', message);
}

it.each([
  { standing: 'alive', isByState: false, againAfterMs: 0, count: 1 },
  { standing: 'alive', isByState: false, againAfterMs: 4_999, count: 1 },
  { standing: 'alive', isByState: false, againAfterMs: 5_000, count: 2 },
  { standing: 'alive', isByState: true, againAfterMs: 4_999, count: 1 },
  { standing: 'alive', isByState: true, againAfterMs: 5_000, count: 2 },
  { standing: 'failed', isByState: false, againAfterMs: 4_999, count: 1 },
  { standing: 'failed', isByState: false, againAfterMs: 5_000, count: 2 },
  { standing: 'failed', isByState: true, againAfterMs: 0, count: 1 },
  { standing: 'failed', isByState: true, againAfterMs: 5_000, count: 2 },
] as const)(
  'a process that answers keeps its name, and is asked at most once in five seconds: %j',
  ({ standing, isByState, againAfterMs, count }) => {
    const harness = Harness.withPeers(unprobed).meet('x', 'y');
    harness.make('x', standing);
    harness.peers.host('x', 'answers');
    harness.advance(1);
    harness.clear();
    const claimedAt = harness.now;
    claim(harness, 'x', {}, isByState);
    claim(harness, 'y');
    harness.advance(1_000, () => harness.facts('name-conflicted').some(({ name }) => name === 'x'));
    // By gossip, the news of the old process's death is often close behind.
    expect(checks(harness, 'x')).toMatchObject([
      { at: claimedAt + (isByState ? 0 : deadMessageDelayMs) },
    ]);
    harness.advance(againAfterMs);
    claim(harness, 'x');
    harness.advance(1_000);
    expect(checks(harness, 'x')).toHaveLength(count);
    const conflict = { existing: addressOf('x'), other: movedTo('x') };
    const conflicts = harness.facts('name-conflicted').filter(({ name }) => name === 'x');
    expect(conflicts).toMatchObject([conflict, conflict]);
    expect(harness.notes('uses a known name')).toHaveLength(2);
    expect(harness.member('x')).toMatchObject({ ...addressOf('x'), status: standing });
    expect(harness.dialled('ping', movedTo('x'))).toEqual([]);
    // A ping carries the queued gossip, which must not spread the claim.
    const source = { sourceAddress: new Uint8Array(0), sourcePort: 0, sourceNode: 'w' };
    harness.hear('w', { kind: 'ping', node: 'a', sequence: 1, ...source });
    expect(harness.sends('alive').filter(({ port }) => port === 8000)).toEqual([]);
  },
);

const restarts = fc.record({
  standing: fc.constantFrom('alive', 'alive', 'suspect', 'failed'),
  mode: fc.constantFrom('silent', 'refuses'),
  incarnations: fc.array(fc.constantFrom(1, 2, 3), { minLength: 1, maxLength: 3 }),
  gapMs: fc.constantFrom(0, 700),
  tethers: fc.boolean(),
  seed: fc.nat(),
});

it('the name of a dead process moves to the newest claim within the shortest suspicion timeout', async () => {
  const property = fc.property(restarts, (drawn) => {
    const { standing, mode, incarnations, gapMs, tethers, seed } = drawn;
    const harness = Harness.withPeers({ ...quiet, tethers }, seed).meet('x', ...crowd(8));
    harness.make('x', standing);
    harness.peers.host('x', mode);
    harness.advance(1);
    let newest = { incarnation: 1, role: '' };
    for (const [index, incarnation] of incarnations.entries()) {
      if (index > 0) harness.advance(gapMs);
      if (hasMoved(harness, 'x')) break;
      const said = { incarnation, role: `role ${index}` };
      claim(harness, 'x', said);
      if (incarnation >= newest.incarnation) newest = said;
    }
    harness.advance(deadMessageDelayMs + (standing === 'failed' ? 500 : 5_600));
    expect(hasMoved(harness, 'x')).toBe(newest.incarnation > 1);
    expect(harness.facts('name-conflicted')).toEqual([]);
    // If nothing shows that the member has restarted or died, its suspicion takes the usual time.
    const isKnownDead = standing === 'failed' || (mode === 'refuses' && tethers);
    if (newest.incarnation === 1 && isKnownDead) return;
    expect(harness.status('x')).toBe(newest.incarnation === 1 ? 'suspect' : 'alive');
    if (newest.incarnation === 1) return;
    expect(harness.member('x')).toMatchObject({ tags: tagsOf(newest.role) });
    expect(harness.facts('member-failed')).toHaveLength(1);
  });
  await fc.assert(property, { numRuns: cases(1_500) });
});

it.each([
  { news: 'left', deadNodeReclaimMs: 0, afterMs: 1, moves: true, dials: 0 },
  { news: 'left', deadNodeReclaimMs: 1_000, afterMs: 1, moves: true, dials: 0 },
  { news: 'failed', deadNodeReclaimMs: 0, afterMs: 1_001, moves: false, dials: 1 },
  { news: 'failed', deadNodeReclaimMs: 1_000, afterMs: 1_000, moves: false, dials: 1 },
  { news: 'failed', deadNodeReclaimMs: 1_000, afterMs: 1_001, moves: true, dials: 0 },
  // Here, the one connection verifies the death.
  { news: 'dies next', deadNodeReclaimMs: 0, afterMs: 1, moves: true, dials: 1 },
  { news: 'dies next', deadNodeReclaimMs: 1_000, afterMs: 1_001, moves: true, dials: 1 },
  { news: 'refutes next', deadNodeReclaimMs: 0, afterMs: 1, moves: false, dials: 1 },
  { news: 'refutes next', deadNodeReclaimMs: 1_000, afterMs: 1_001, moves: false, dials: 1 },
] as const)(
  'a name moves without a check if its process has left, has just died, or failed long ago: %j',
  ({ news, deadNodeReclaimMs, afterMs, moves, dials }) => {
    const harness = Harness.withPeers({ ...unprobed, deadNodeReclaimMs }).meet('x');
    if (news === 'left' || news === 'failed') harness.make('x', news);
    harness.advance(afterMs);
    harness.clear();
    claim(harness, 'x', { incarnation: 3 });
    if (news === 'refutes next') harness.hear('w', alive('x', 2));
    if (news.endsWith('next')) harness.kill('x', news === 'dies next' ? 1 : 2);
    expect(hasMoved(harness, 'x')).toBe(moves);
    harness.advance(1_000);
    expect(checks(harness, 'x')).toHaveLength(dials);
  },
);

it.each([
  { afterMs: 1_000, movesAtOnce: true },
  { afterMs: contestMsMax, movesAtOnce: true },
  { afterMs: contestMsMax + 1, movesAtOnce: false },
])(
  'a second claim needs no new check of the old address, unless the first has expired: %j',
  ({ afterMs, movesAtOnce }) => {
    const harness = Harness.withPeers(unprobed).meet('x');
    harness.make('x', 'failed');
    harness.advance(1);
    claim(harness, 'x', { incarnation: 1 });
    harness.advance(afterMs);
    harness.input({ kind: 'timer' });
    claim(harness, 'x');
    expect(hasMoved(harness, 'x')).toBe(movesAtOnce);
    harness.advance(1_000);
    expect(hasMoved(harness, 'x')).toBe(true);
  },
);

it.each([
  { moves: massMoveNames - 1, movesAtOnce: false },
  { moves: massMoveNames, movesAtOnce: true },
  { moves: massMoveNames + 1, movesAtOnce: true },
  { pauseMs: contestMsMax, movesAtOnce: true },
  { pauseMs: contestMsMax + 1, movesAtOnce: false },
  { pauseMs: contestMsMax - 1_000, pausesBefore: 'm9', movesAtOnce: true },
  { pauseMs: contestMsMax + 1, pausesBefore: 'm9', movesAtOnce: false },
  { last: 'alive', movesAtOnce: false },
  { last: 'outdated', movesAtOnce: false },
  { last: 'after an answer', movesAtOnce: false },
])(
  'after many moves in a row, a failed member moves without a check: %j',
  ({ moves = massMoveNames, pauseMs = 0, pausesBefore = 'x', last = 'failed', movesAtOnce }) => {
    const harness = Harness.withPeers(unprobed).meet('x', 'y', ...crowd(moves));
    if (last !== 'alive') harness.make('x', 'failed');
    harness.advance(1);
    for (const name of crowd(moves)) {
      if (name === pausesBefore) harness.advance(pauseMs);
      claim(harness, name);
      harness.kill(name);
    }
    if (last === 'after an answer') {
      claim(harness, 'y', {}, true);
      harness.advance(2);
    }
    if (pausesBefore === 'x') harness.advance(pauseMs);
    claim(harness, 'x', { incarnation: last === 'outdated' ? 1 : 2 });
    expect(hasMoved(harness, 'x')).toBe(movesAtOnce);
  },
);

it.each([
  { standing: 'alive', room: 1, moves: false, conflicts: 0, drops: {} },
  { standing: 'suspect', room: 1, moves: false, conflicts: 0, drops: {} },
  { standing: 'failed', room: 1, moves: false, conflicts: 0, drops: {} },
  { standing: 'alive', room: 0, moves: false, conflicts: 1, drops: {} },
  { standing: 'suspect', room: 0, moves: false, conflicts: 0, drops: { overload: 1 } },
  { standing: 'failed', room: 0, moves: true, conflicts: 0, drops: {} },
] as const)(
  'a node checks a limited number of addresses at once, and decides further claims without a check: %j',
  ({ standing, room, moves, conflicts, drops }) => {
    const names = crowd(contestsMax - room);
    const harness = Harness.withPeers(unprobed).meet('x', ...names);
    harness.make('x', standing);
    harness.advance(1);
    for (const name of [...names, 'x']) claim(harness, name);
    expect(hasMoved(harness, 'x')).toBe(moves);
    expect(harness.facts('name-conflicted')).toHaveLength(conflicts);
    expect(harness.drops).toEqual(drops);
  },
);

it.each([
  { address: movedTo('x'), incarnation: 1 },
  { address: movedTo('x'), incarnation: 2 },
  { address: movedTo('x'), incarnation: 3 },
  { address: addressOf('y'), incarnation: 1 },
  { address: addressOf('y'), incarnation: 2 },
  { address: addressOf('y'), incarnation: 3 },
])(
  'a second process with a known name is reported, whatever its address and incarnation: %j',
  ({ address, incarnation }) => {
    const harness = Harness.withPeers(unprobed).meet('x');
    harness.hear('w', alive('x', 2), aliveWith('x', { incarnation, address }));
    harness.advance(1_000);
    expect(harness.facts('name-conflicted')).toMatchObject([{ other: address }]);
  },
);

it.each([10, 50, 200, 400])(
  'the check for a claim that was withdrawn after %i ms does not make the old process suspect',
  (afterMs) => {
    const harness = Harness.withPeers(unprobed).meet('x');
    harness.peers.host('x', 'silent');
    claim(harness, 'x', { incarnation: 1 });
    harness.advance(afterMs);
    // A newer message from the old address ends the first claim.
    harness.hear('w', alive('x', 2));
    const startedAt = harness.now + deadMessageDelayMs;
    claim(harness, 'x', { incarnation: 1 });
    harness.advance(1_000);
    const cause = { kind: 'probe', report: { startedAt, timeoutMs: 500 } };
    expect(harness.facts('node-suspected')).toMatchObject([{ at: startedAt + 500, cause }]);
  },
);
