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
  crowd,
  entryOf,
  stateOf,
  tagsOf,
} from '../../../support/engine/scene-messages.ts';
import type { Claim } from '../../../support/engine/scene-messages.ts';
import { Scene } from '../../../support/engine/scene.ts';

/** No probe, gossip or reconnect contacts an old address. */
const quiet = { gossipToTheDeadMs: 1e7, gossipNodes: 0, reconnectIntervalMs: 1e7 };
const unprobed = { ...quiet, probeIntervalMs: 1e7 };

const movedTo = (name: string) => ({ ...addressOf(name), port: 8000 });
const hasMoved = (scene: Scene, name: string): boolean => scene.member(name)?.port === 8000;
const checks = (scene: Scene, name: string) => scene.dialled('ping', addressOf(name));

function claim(scene: Scene, name: string, said: Claim = {}, isByState = false): void {
  scene.host(name, 'answers', movedTo(name));
  const message = alive(name, { incarnation: 2, ...said, address: movedTo(name) });
  if (isByState) scene.merge(stateOf([entryOf(message)]));
  else scene.hear(message);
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
    const scene = new Scene(unprobed).meet('x', 'y');
    scene.make('x', standing);
    scene.host('x', 'answers');
    scene.advance(1);
    scene.clear();
    const claimedAt = scene.now;
    claim(scene, 'x', {}, isByState);
    claim(scene, 'y');
    scene.advance(1_000, () => scene.facts('name-conflicted').some(({ name }) => name === 'x'));
    // By gossip, the news of the old process's death is often close behind.
    expect(checks(scene, 'x')).toMatchObject([
      { at: claimedAt + (isByState ? 0 : deadMessageDelayMs) },
    ]);
    scene.advance(againAfterMs);
    claim(scene, 'x');
    scene.advance(1_000);
    expect(checks(scene, 'x')).toHaveLength(count);
    const conflict = { existing: addressOf('x'), other: movedTo('x') };
    const conflicts = scene.facts('name-conflicted').filter(({ name }) => name === 'x');
    expect(conflicts).toMatchObject([conflict, conflict]);
    expect(scene.notes('uses a known name')).toHaveLength(2);
    expect(scene.member('x')).toMatchObject({ ...addressOf('x'), status: standing });
    expect(scene.dialled('ping', movedTo('x'))).toEqual([]);
    // A ping carries the queued gossip, which must not spread the claim.
    const source = { sourceAddress: new Uint8Array(0), sourcePort: 0, sourceNode: 'w' };
    scene.hear({ kind: 'ping', node: 'a', sequence: 1, ...source });
    expect(scene.sent('alive').filter(({ port }) => port === 8000)).toEqual([]);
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
    const scene = new Scene({ ...quiet, tethers }, seed).meet('x', ...crowd(8));
    scene.make('x', standing);
    scene.host('x', mode);
    scene.advance(1);
    let newest = { incarnation: 1, role: '' };
    for (const [index, incarnation] of incarnations.entries()) {
      if (index > 0) scene.advance(gapMs);
      if (hasMoved(scene, 'x')) break;
      const said = { incarnation, role: `role ${index}` };
      claim(scene, 'x', said);
      if (incarnation >= newest.incarnation) newest = said;
    }
    scene.advance(deadMessageDelayMs + (standing === 'failed' ? 500 : 5_600));
    expect(hasMoved(scene, 'x')).toBe(newest.incarnation > 1);
    expect(scene.facts('name-conflicted')).toEqual([]);
    // If nothing shows that the member has restarted or died, its suspicion takes the usual time.
    const isKnownDead = standing === 'failed' || (mode === 'refuses' && tethers);
    if (newest.incarnation === 1 && isKnownDead) return;
    expect(scene.status('x')).toBe(newest.incarnation === 1 ? 'suspect' : 'alive');
    if (newest.incarnation === 1) return;
    expect(scene.member('x')).toMatchObject({ tags: tagsOf(newest.role) });
    expect(scene.facts('member-failed')).toHaveLength(1);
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
    const scene = new Scene({ ...unprobed, deadNodeReclaimMs }).meet('x');
    if (news === 'left' || news === 'failed') scene.make('x', news);
    scene.advance(afterMs);
    scene.clear();
    claim(scene, 'x', { incarnation: 3 });
    if (news === 'refutes next') scene.hear(alive('x', { incarnation: 2 }));
    if (news.endsWith('next')) scene.kill('x', news === 'dies next' ? 1 : 2);
    expect(hasMoved(scene, 'x')).toBe(moves);
    scene.advance(1_000);
    expect(checks(scene, 'x')).toHaveLength(dials);
  },
);

it.each([
  { afterMs: 1_000, movesAtOnce: true },
  { afterMs: contestMsMax, movesAtOnce: true },
  { afterMs: contestMsMax + 1, movesAtOnce: false },
])(
  'a second claim needs no new check of the old address, unless the first has expired: %j',
  ({ afterMs, movesAtOnce }) => {
    const scene = new Scene(unprobed).meet('x');
    scene.make('x', 'failed');
    scene.advance(1);
    claim(scene, 'x', { incarnation: 1 });
    scene.advance(afterMs);
    scene.input({ kind: 'timer' });
    claim(scene, 'x');
    expect(hasMoved(scene, 'x')).toBe(movesAtOnce);
    scene.advance(1_000);
    expect(hasMoved(scene, 'x')).toBe(true);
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
    const scene = new Scene(unprobed).meet('x', 'y', ...crowd(moves));
    if (last !== 'alive') scene.make('x', 'failed');
    scene.advance(1);
    for (const name of crowd(moves)) {
      if (name === pausesBefore) scene.advance(pauseMs);
      claim(scene, name);
      scene.kill(name);
    }
    if (last === 'after an answer') {
      claim(scene, 'y', {}, true);
      scene.advance(2);
    }
    if (pausesBefore === 'x') scene.advance(pauseMs);
    claim(scene, 'x', { incarnation: last === 'outdated' ? 1 : 2 });
    expect(hasMoved(scene, 'x')).toBe(movesAtOnce);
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
    const scene = new Scene(unprobed).meet('x', ...names);
    scene.make('x', standing);
    scene.advance(1);
    for (const name of [...names, 'x']) claim(scene, name);
    expect(hasMoved(scene, 'x')).toBe(moves);
    expect(scene.facts('name-conflicted')).toHaveLength(conflicts);
    expect(scene.drops).toEqual(drops);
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
    const scene = new Scene(unprobed).meet('x');
    scene.hear(alive('x', { incarnation: 2 }), alive('x', { incarnation, address }));
    scene.advance(1_000);
    expect(scene.facts('name-conflicted')).toMatchObject([{ other: address }]);
  },
);

it.each([10, 50, 200, 400])(
  'the check for a claim that was withdrawn after %i ms does not make the old process suspect',
  (afterMs) => {
    const scene = new Scene(unprobed).meet('x');
    scene.host('x', 'silent');
    claim(scene, 'x', { incarnation: 1 });
    scene.advance(afterMs);
    // A newer message from the old address ends the first claim.
    scene.hear(alive('x', { incarnation: 2 }));
    const startedAt = scene.now + deadMessageDelayMs;
    claim(scene, 'x', { incarnation: 1 });
    scene.advance(1_000);
    const cause = { kind: 'probe', report: { startedAt, timeoutMs: 500 } };
    expect(scene.facts('node-suspected')).toMatchObject([{ at: startedAt + 500, cause }]);
  },
);
