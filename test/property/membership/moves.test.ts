/** A name moves to a new address only after its old process has gone, and then soon. */

import fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  contestMsMax,
  contestsMax,
  deadMessageDelayMs,
  massMoveNames,
} from '../../../src/core/membership/name-contests.ts';
import { cases } from '../../support/cases.ts';
import { addressOf, alive, crowd, entryOf, stateOf, tagsOf } from './messages.ts';
import type { Claim } from './messages.ts';
import { Scene } from './scene.ts';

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

const rivals = fc.record({
  standing: fc.constantFrom('alive', 'failed'),
  isByState: fc.boolean(),
  againAfterMs: fc.constantFrom(0, 4_999, 5_000),
});

it('a process that answers keeps its name, and is asked at most once in five seconds', () => {
  const property = fc.property(rivals, ({ standing, isByState, againAfterMs }) => {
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
    expect(checks(scene, 'x')).toHaveLength(againAfterMs < 5_000 ? 1 : 2);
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
  });
  fc.assert(property, { numRuns: cases(600) });
});

const restarts = fc.record({
  standing: fc.constantFrom('alive', 'alive', 'suspect', 'failed'),
  mode: fc.constantFrom('silent', 'refuses'),
  incarnations: fc.array(fc.constantFrom(1, 2, 3), { minLength: 1, maxLength: 3 }),
  gapMs: fc.constantFrom(0, 700),
  tethers: fc.boolean(),
  seed: fc.nat(),
});

it('the newest claim gets the name of a dead process within the shortest suspicion, if it is newer', () => {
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
  fc.assert(property, { numRuns: cases(1_500) });
});

const shortcuts = fc.record({
  news: fc.constantFrom('left', 'failed', 'dies next', 'refutes next'),
  deadNodeReclaimMs: fc.constantFrom(0, 1_000),
  afterMs: fc.constantFrom(1, 1_000, 1_001),
});

it('a name moves without a check if its process has left, has just died, or failed long ago', () => {
  const property = fc.property(shortcuts, ({ news, deadNodeReclaimMs, afterMs }) => {
    const scene = new Scene({ ...unprobed, deadNodeReclaimMs }).meet('x');
    if (news === 'left' || news === 'failed') scene.make('x', news);
    scene.advance(afterMs);
    claim(scene, 'x', { incarnation: 3 });
    if (news === 'refutes next') scene.hear(alive('x', { incarnation: 2 }));
    if (news.endsWith('next')) scene.kill('x', news === 'dies next' ? 1 : 2);
    scene.clear();
    const isReclaimed = news === 'failed' && deadNodeReclaimMs > 0 && afterMs > deadNodeReclaimMs;
    expect(hasMoved(scene, 'x')).toBe(news === 'left' || news === 'dies next' || isReclaimed);
    scene.advance(1_000);
    expect(checks(scene, 'x')).toHaveLength(Number(news === 'failed' && !isReclaimed));
  });
  fc.assert(property, { numRuns: cases(1_000) });
});

it('a claim waits for a limited time, and the old address is checked again after that', () => {
  const property = fc.property(
    fc.constantFrom(1_000, contestMsMax, contestMsMax + 1),
    (afterMs) => {
      const scene = new Scene(unprobed).meet('x');
      scene.make('x', 'failed');
      scene.advance(1);
      claim(scene, 'x', { incarnation: 1 });
      scene.advance(afterMs);
      scene.input({ kind: 'timer' });
      claim(scene, 'x');
      expect(hasMoved(scene, 'x')).toBe(afterMs <= contestMsMax);
      scene.advance(1_000);
      expect(hasMoved(scene, 'x')).toBe(true);
    },
  );
  fc.assert(property, { numRuns: cases(150) });
});

const massMoves = fc.record({
  moves: fc.constantFrom(-1, 0, 0, 1).map((more) => massMoveNames + more),
  pauseMs: fc.constantFrom(0, 0, contestMsMax - 1_000, contestMsMax + 1),
  pausesBefore: fc.constantFrom('m9', 'x', 'x'),
  last: fc.constantFrom('failed', 'failed', 'failed', 'alive', 'outdated', 'after an answer'),
});

it('after many moves in a row, a failed member moves without a check', () => {
  const property = fc.property(massMoves, ({ moves, pauseMs, pausesBefore, last }) => {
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
    expect(hasMoved(scene, 'x')).toBe(
      moves >= massMoveNames && pauseMs <= contestMsMax && last === 'failed',
    );
  });
  fc.assert(property, { numRuns: cases(1_500) });
});

it('a node checks a limited number of addresses at once, and decides further claims without a check', () => {
  const standings = fc.constantFrom('alive', 'suspect', 'failed');
  const property = fc.property(standings, fc.nat(1), (standing, room) => {
    const names = crowd(contestsMax - room);
    const scene = new Scene(unprobed).meet('x', ...names);
    scene.make('x', standing);
    scene.advance(1);
    for (const name of [...names, 'x']) claim(scene, name);
    const isFull = room === 0;
    expect(hasMoved(scene, 'x')).toBe(isFull && standing === 'failed');
    expect(scene.facts('name-conflicted')).toHaveLength(Number(isFull && standing === 'alive'));
    expect(scene.drops).toEqual(isFull && standing === 'suspect' ? { overload: 1 } : {});
  });
  fc.assert(property, { numRuns: cases(300) });
});

it('a rival is reported whatever its incarnation, at another IP address as at another port', () => {
  const addresses = fc.constantFrom(movedTo('x'), addressOf('y'));
  const property = fc.property(
    addresses,
    fc.integer({ min: 1, max: 3 }),
    (address, incarnation) => {
      const scene = new Scene(unprobed).meet('x');
      scene.hear(alive('x', { incarnation: 2 }), alive('x', { incarnation, address }));
      scene.advance(1_000);
      expect(scene.facts('name-conflicted')).toMatchObject([{ other: address }]);
    },
  );
  fc.assert(property, { numRuns: cases(300) });
});

it('only the check for the current claim can make the old process suspect', () => {
  const property = fc.property(fc.constantFrom(10, 50, 200, 400), (afterMs) => {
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
  });
  fc.assert(property, { numRuns: cases(150) });
});
