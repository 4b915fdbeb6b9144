/** A running node corrects what others say about it, and tells a sender whose accusation is out of date. */

import fc from 'fast-check';
import { expect, it } from 'vitest';
import { incarnationMax } from '../../../src/core/membership/nodes.ts';
import { formatAddress } from '../../../src/model/address.ts';
import { cases } from '../../support/cases.ts';
import { addressOf, alive, crowd, dead, entryOf, stateOf, tagsOf } from './messages.ts';
import { Scene } from './scene.ts';

const role = fc.constantFrom('web', 'db');

it('a node that restarts with other tags gets them listed, whatever its earlier incarnation was', () => {
  const property = fc.property(fc.nat(2), role, role, fc.boolean(), (changes, old, now, isJoin) => {
    const before = alive('x', { incarnation: 1 + changes, role: old });
    const other = new Scene().meet('w');
    other.hear(before);
    const restarted = new Scene({ name: 'x', advertise: addressOf('x'), tags: tagsOf(now) });
    if (isJoin) restarted.merge(stateOf([entryOf(before), entryOf(alive('a'))], { join: true }));
    else restarted.hear(before, alive('a'));
    restarted.advance(500);
    other.hear(...restarted.sent('alive', addressOf('a')));
    expect(other.member('x')?.tags).toEqual(tagsOf(now));
    const updates = other.facts('member-updated').map(({ previousTags }) => previousTags);
    expect(updates).toEqual(old === now ? [] : [tagsOf(old)]);
  });
  fc.assert(property, { numRuns: cases(500) });
});

const claims = fc.record({
  claim: fc.constantFrom('alive', 'suspect', 'failed', 'left'),
  ahead: fc.constantFrom(-1, 0, 0, 2),
  differs: fc.constantFrom('tags', 'versions', 'nothing'),
  isLeaving: fc.constantFrom(false, false, false, true),
});

it('a node refutes exactly the false claims about itself that are not out of date, unless it leaves', () => {
  const property = fc.property(claims, ({ claim, ahead, differs, isLeaving }) => {
    const scene = new Scene({ gossipNodes: 0 }).meet('b');
    scene.command({ kind: 'set-tags', tags: tagsOf('web') });
    if (isLeaving) scene.command({ kind: 'leave' });
    scene.clear();
    const incarnation = 2 + ahead;
    const from = claim === 'left' ? 'a' : 'b';
    if (claim === 'alive') {
      const said = alive('a', { incarnation, role: differs === 'tags' ? 'db' : 'web' });
      const versions = differs === 'versions' ? Uint8Array.of(1, 5, 3, 2, 5, 5) : said.versions;
      scene.hear({ ...said, versions });
    } else scene.hear({ kind: claim === 'suspect' ? claim : 'dead', node: 'a', incarnation, from });

    const isTrue = claim === 'alive' && ahead === 0 && differs === 'nothing';
    const count = Number(!isLeaving && ahead >= 0 && !isTrue);
    const expected = count === 1 ? incarnation + 1 : 2;
    expect(scene.member('a')).toMatchObject({ nodeState: 'alive', tags: tagsOf('web') });
    expect(scene.engine.stats()).toMatchObject({
      incarnation: expected,
      refutations: count,
      healthScore: count,
    });
    expect(scene.notes('refuting')).toHaveLength(count);
    const accuser = claim === 'alive' ? formatAddress(addressOf('w')) : from;
    const causes = scene.facts('node-refreshed').map(({ cause }) => cause);
    expect(causes).toEqual(count === 1 ? [{ kind: 'refutation', accuser, claim }] : []);
    // The sender may be the only member that the node can reach.
    const isAnswered = claim !== 'alive' && (count === 1 || ahead < 0);
    const replies = scene.sent('alive', addressOf('w')).map((reply) => reply.incarnation);
    expect(replies).toEqual(isAnswered ? [expected] : []);
  });
  fc.assert(property, { numRuns: cases(2_000) });
});

it('a node never exceeds the last incarnation, and says when it has reached it', () => {
  const property = fc.property(fc.nat(2), (below) => {
    const scene = new Scene();
    scene.hear(dead('a', incarnationMax - below, 'w'));
    expect(scene.member('a')?.incarnation).toBe(incarnationMax - (below === 2 ? 1 : 0));
    expect(scene.notes('last incarnation')).toHaveLength(below === 2 ? 0 : 1);
  });
  fc.assert(property, { numRuns: cases(150) });
});

const accusations = fc.array(
  fc.record({
    about: fc.constantFrom('a', 'x', 'y', 'z'),
    sender: fc.constantFrom('v', 'w'),
    afterMs: fc.constantFrom(0, 0, 100, 200),
  }),
  { minLength: 4, maxLength: 12 },
);

it('an outdated accusation gets the newer alive message in reply, once in a gossip interval', () => {
  const property = fc.property(accusations, (story) => {
    const scene = new Scene({ gossipNodes: 0 }).meet('x', 'y', 'z', ...crowd(3));
    scene.command({ kind: 'set-tags', tags: tagsOf('web') });
    scene.hear(...['x', 'y', 'z'].map((name) => alive(name, { incarnation: 2 })));
    scene.hear({ kind: 'suspect', node: 'z', incarnation: 2, from: 'w' });
    const answeredAt = new Map<string, number>();
    for (const { about, sender, afterMs } of story) {
      scene.advance(afterMs);
      scene.clear();
      scene.hearFrom(addressOf(sender), dead(about, 1, sender));
      // Each sender gets its own answer about the node itself. The suspect `z` has nothing newer to show.
      const key = about === 'a' ? sender : about;
      const isDue = about !== 'z' && scene.now - (answeredAt.get(key) ?? 0) >= 200;
      if (isDue) answeredAt.set(key, scene.now);
      const replies = scene.sent('alive', addressOf(sender));
      expect(replies).toMatchObject(isDue ? [{ node: about, incarnation: 2 }] : []);
      expect(scene.outputs('send')).toHaveLength(replies.length);
    }
  });
  fc.assert(property, { numRuns: cases(600) });
});

const intents = fc.record({
  lag: fc.constantFrom(-2, 0, 1),
  by: fc.constantFrom('gossip', 'gossip', 'push-pull'),
  copies: fc.integer({ min: 1, max: 3 }),
  leavesMeanwhile: fc.boolean(),
});

it('a node refutes a forced leave once, after a probe timeout in which it may still leave itself', () => {
  const property = fc.property(fc.array(intents, { minLength: 1, maxLength: 3 }), (story) => {
    const scene = new Scene().meet('b').enter();
    scene.merge(stateOf([], { statusTimes: new Map([['a', 5]]) }));
    for (const { lag, by, copies, leavesMeanwhile } of story) {
      scene.advance(3_000);
      scene.clear();
      const [time, startedAt] = [(scene.member('a')?.statusTime ?? 0) - lag, scene.now];
      if (by === 'push-pull')
        scene.merge(stateOf([], { statusTimes: new Map([['a', time - 1]]), leftMembers: ['a'] }));
      else {
        for (let copy = 0; copy < copies; copy += 1)
          scene.hear({ kind: 'leave-intent', node: 'a', time, prune: false });
      }
      scene.advance(250);
      expect(scene.sent('leave-intent')).toEqual([]);
      if (leavesMeanwhile) scene.command({ kind: 'leave' });
      scene.advance(1_000);
      const joins = scene.sent('join-intent');
      const isRefuted = lag <= 0 && !(by === 'gossip' && leavesMeanwhile);
      expect(new Set(joins.map((join) => join.time)).size).toBe(Number(isRefuted));
      expect(joins.filter((join) => join.time <= time)).toEqual([]);
      expect(joins[0]?.at).toBe(isRefuted ? startedAt + (by === 'gossip' ? 500 : 0) : undefined);
      if (leavesMeanwhile) return;
      expect(scene.status('a')).toBe('alive');
    }
  });
  fc.assert(property, { numRuns: cases(600) });
});

const cuts = fc.array(
  fc.record({
    isCutOff: fc.constantFrom(true, true, false),
    kind: fc.constantFrom('dead', 'dead', 'suspect'),
  }),
  { minLength: 2, maxLength: 3 },
);

it('only a node that fails again in a cut delays its return, and only until its connection is stable', () => {
  const property = fc.property(cuts, (story) => {
    const scene = new Scene({ suspicionMult: 64 }).meet(...crowd(3));
    let failures = 0;
    for (const { isCutOff, kind } of story) {
      for (const name of isCutOff ? crowd(3) : []) scene.host(name, 'silent');
      scene.advance(isCutOff ? 25_000 : 0);
      scene.clear();
      const { incarnation } = scene.engine.stats();
      scene.hear({ kind, node: 'a', incarnation, from: 'w' });
      scene.hear({ kind: 'suspect', node: 'a', incarnation: incarnation - 1, from: 'w' });
      failures += Number(isCutOff && kind === 'dead');
      const isDelayed = isCutOff && kind === 'dead' && failures > 1;
      expect(scene.sent('alive', addressOf('w')).length === 0).toBe(isDelayed);
      expect(scene.engine.stats().incarnation).toBe(incarnation + Number(!isDelayed));
      for (const name of crowd(3)) {
        scene.host(name, 'answers');
        scene.hear(alive(name, { incarnation: incarnation + 1 }));
      }
      scene.advance(30_000);
      expect(scene.engine.stats().incarnation).toBe(incarnation + 1);
    }
  });
  fc.assert(property, { numRuns: cases(200) });
});
