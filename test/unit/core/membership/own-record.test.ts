/** A running node corrects what others say about it, and tells a sender whose accusation is out of date. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { incarnationMax } from '../../../../src/core/membership/nodes.ts';
import { formatAddress } from '../../../../src/model/addresses/address.ts';
import { cases } from '../../../support/runner/cases.ts';
import {
  addressOf,
  alive,
  aliveWith,
  crowd,
  dead,
  entryOf,
  stateOf,
  tagsOf,
} from '../../../support/engine/messages.ts';
import { Harness } from '../../../support/engine/harness.ts';

it.each([
  { changes: 0, now: 'web', isJoin: true },
  { changes: 0, now: 'web', isJoin: false },
  { changes: 0, now: 'db', isJoin: true },
  { changes: 0, now: 'db', isJoin: false },
  { changes: 1, now: 'web', isJoin: true },
  { changes: 1, now: 'web', isJoin: false },
  { changes: 1, now: 'db', isJoin: true },
  { changes: 1, now: 'db', isJoin: false },
  { changes: 2, now: 'web', isJoin: true },
  { changes: 2, now: 'web', isJoin: false },
  { changes: 2, now: 'db', isJoin: true },
  { changes: 2, now: 'db', isJoin: false },
] as const)(
  'a node that restarts with other tags gets them listed, whatever its earlier incarnation was: %j',
  ({ changes, now, isJoin }) => {
    const before = aliveWith('x', { incarnation: 1 + changes, role: 'web' });
    const other = Harness.withPeers().meet('w');
    other.hear('w', before);
    const restarted = Harness.withPeers({
      name: 'x',
      advertise: addressOf('x'),
      tags: tagsOf(now),
    });
    if (isJoin) restarted.merge(stateOf([entryOf(before), entryOf(alive('a'))], { join: true }));
    else restarted.hear('w', before, alive('a'));
    restarted.advance(500);
    other.hear('w', ...restarted.sends('alive', addressOf('a')));
    expect(other.member('x')?.tags).toEqual(tagsOf(now));
    const updates = other.facts('member-updated').map(({ previousTags }) => previousTags);
    expect(updates).toEqual(now === 'web' ? [] : [tagsOf('web')]);
  },
);

it.each([
  // The node's own incarnation is 2.
  { claim: 'alive', incarnation: 1, differs: 'tags', count: 0 },
  { claim: 'alive', incarnation: 2, count: 0 },
  { claim: 'alive', incarnation: 2, differs: 'tags', count: 1 },
  { claim: 'alive', incarnation: 2, differs: 'versions', count: 1 },
  { claim: 'alive', incarnation: 4, count: 1 },
  { claim: 'alive', incarnation: 4, differs: 'tags', isLeaving: true, count: 0 },
  { claim: 'suspect', incarnation: 1, count: 0, isAnswered: true },
  { claim: 'suspect', incarnation: 2, count: 1, isAnswered: true },
  { claim: 'suspect', incarnation: 4, count: 1, isAnswered: true },
  { claim: 'suspect', incarnation: 1, isLeaving: true, count: 0, isAnswered: true },
  { claim: 'suspect', incarnation: 2, isLeaving: true, count: 0 },
  { claim: 'failed', incarnation: 1, count: 0, isAnswered: true },
  { claim: 'failed', incarnation: 2, count: 1, isAnswered: true },
  { claim: 'failed', incarnation: 4, count: 1, isAnswered: true },
  { claim: 'failed', incarnation: 1, isLeaving: true, count: 0, isAnswered: true },
  { claim: 'failed', incarnation: 2, isLeaving: true, count: 0 },
  { claim: 'left', incarnation: 1, count: 0, isAnswered: true },
  { claim: 'left', incarnation: 2, count: 1, isAnswered: true },
  { claim: 'left', incarnation: 4, count: 1, isAnswered: true },
  { claim: 'left', incarnation: 1, isLeaving: true, count: 0, isAnswered: true },
  { claim: 'left', incarnation: 2, isLeaving: true, count: 0 },
])(
  'a node refutes exactly the false claims about itself that are not out of date, unless it leaves: %j',
  ({ claim, incarnation, differs = 'nothing', isLeaving = false, count, isAnswered = false }) => {
    const harness = Harness.withPeers({ gossipNodes: 0 }).meet('b');
    harness.command({ kind: 'set-tags', tags: tagsOf('web') });
    if (isLeaving) harness.command({ kind: 'leave' });
    harness.clear();
    const from = claim === 'left' ? 'a' : 'b';
    if (claim === 'alive') {
      const said = aliveWith('a', { incarnation, role: differs === 'tags' ? 'db' : 'web' });
      const versions = differs === 'versions' ? Uint8Array.of(1, 5, 3, 2, 5, 5) : said.versions;
      harness.hear('w', { ...said, versions });
    } else
      harness.hear('w', {
        kind: claim === 'suspect' ? claim : 'dead',
        node: 'a',
        incarnation,
        from,
      });

    const expected = count === 1 ? incarnation + 1 : 2;
    expect(harness.member('a')).toMatchObject({ nodeState: 'alive', tags: tagsOf('web') });
    expect(harness.engine.stats()).toMatchObject({
      incarnation: expected,
      refutations: count,
      healthScore: count,
    });
    expect(harness.notes('refuting')).toHaveLength(count);
    const accuser = claim === 'alive' ? formatAddress(addressOf('w')) : from;
    const causes = harness.facts('node-refreshed').map(({ cause }) => cause);
    expect(causes).toEqual(count === 1 ? [{ kind: 'refutation', accuser, claim }] : []);
    // The sender may be the only member that the node can reach.
    const replies = harness.sends('alive', addressOf('w')).map((reply) => reply.incarnation);
    expect(replies).toEqual(isAnswered ? [expected] : []);
  },
);

it.each([
  { accused: incarnationMax - 2, incarnation: incarnationMax - 1, warnings: 0 },
  { accused: incarnationMax - 1, incarnation: incarnationMax, warnings: 1 },
  { accused: incarnationMax, incarnation: incarnationMax, warnings: 1 },
])(
  'a node never exceeds the last incarnation, and says when it has reached it: %j',
  ({ accused, incarnation, warnings }) => {
    const harness = Harness.withPeers();
    harness.hear('w', dead('a', accused, 'w'));
    expect(harness.member('a')?.incarnation).toBe(incarnation);
    expect(harness.notes('last incarnation')).toHaveLength(warnings);
  },
);

const accusations = fc.array(
  fc.record({
    about: fc.constantFrom('a', 'x', 'y', 'z'),
    sender: fc.constantFrom('v', 'w'),
    afterMs: fc.constantFrom(0, 0, 100, 200),
  }),
  { minLength: 4, maxLength: 12 },
);

it('an outdated accusation gets the newer alive message in reply, once in a gossip interval', async () => {
  const property = fc.property(accusations, (scenario) => {
    const harness = Harness.withPeers({ gossipNodes: 0 }).meet('x', 'y', 'z', ...crowd(3));
    harness.command({ kind: 'set-tags', tags: tagsOf('web') });
    harness.hear('w', ...['x', 'y', 'z'].map((name) => alive(name, 2)));
    harness.hear('w', { kind: 'suspect', node: 'z', incarnation: 2, from: 'w' });
    const answeredAt = new Map<string, number>();
    for (const { about, sender, afterMs } of scenario) {
      harness.advance(afterMs);
      harness.clear();
      harness.hear(addressOf(sender), dead(about, 1, sender));
      // Each sender gets its own answer about the node itself. The suspect `z` has nothing newer to show.
      const key = about === 'a' ? sender : about;
      const isDue = about !== 'z' && harness.now - (answeredAt.get(key) ?? 0) >= 200;
      if (isDue) answeredAt.set(key, harness.now);
      const replies = harness.sends('alive', addressOf(sender));
      expect(replies).toMatchObject(isDue ? [{ node: about, incarnation: 2 }] : []);
      expect(harness.outputsOf('send')).toHaveLength(replies.length);
    }
  });
  await fc.assert(property, { numRuns: cases(600) });
});

const intents = fc.record({
  lag: fc.constantFrom(-2, 0, 1),
  by: fc.constantFrom('gossip', 'gossip', 'push-pull'),
  copies: fc.integer({ min: 1, max: 3 }),
  leavesMeanwhile: fc.boolean(),
});

it('a node refutes a forced leave once, after a probe timeout in which it may still leave itself', async () => {
  const property = fc.property(fc.array(intents, { minLength: 1, maxLength: 3 }), (scenario) => {
    const harness = Harness.withPeers().meet('b').enter();
    harness.merge(stateOf([], { statusTimes: new Map([['a', 5]]) }));
    for (const { lag, by, copies, leavesMeanwhile } of scenario) {
      harness.advance(3_000);
      harness.clear();
      const [time, startedAt] = [(harness.member('a')?.statusTime ?? 0) - lag, harness.now];
      if (by === 'push-pull')
        harness.merge(stateOf([], { statusTimes: new Map([['a', time - 1]]), leftMembers: ['a'] }));
      else {
        for (let copy = 0; copy < copies; copy += 1)
          harness.hear('w', { kind: 'leave-intent', node: 'a', time, prune: false });
      }
      harness.advance(250);
      expect(harness.sends('leave-intent')).toEqual([]);
      if (leavesMeanwhile) harness.command({ kind: 'leave' });
      harness.advance(1_000);
      const joins = harness.sends('join-intent');
      const isRefuted = lag <= 0 && !(by === 'gossip' && leavesMeanwhile);
      expect(new Set(joins.map((join) => join.time)).size).toBe(Number(isRefuted));
      expect(joins.filter((join) => join.time <= time)).toEqual([]);
      expect(joins[0]?.at).toBe(isRefuted ? startedAt + (by === 'gossip' ? 500 : 0) : undefined);
      if (leavesMeanwhile) return;
      expect(harness.status('a')).toBe('alive');
    }
  });
  await fc.assert(property, { numRuns: cases(600) });
});

it.each([
  { scenario: ['dead in a cut', 'dead in a cut', 'dead in a cut'], delayed: [1, 2] },
  { scenario: ['dead in a cut', 'dead', 'dead in a cut'], delayed: [2] },
  { scenario: ['dead in a cut', 'suspect in a cut', 'dead in a cut'], delayed: [2] },
  { scenario: ['dead in a cut', 'dead in a cut', 'suspect'], delayed: [1] },
  { scenario: ['suspect in a cut', 'dead in a cut'], delayed: [] },
  { scenario: ['dead', 'dead', 'dead in a cut'], delayed: [] },
])(
  'a node delays its refutation only if it is declared failed in a second cut: %j',
  ({ scenario, delayed }) => {
    const harness = Harness.withPeers({ suspicionMult: 64 }).meet(...crowd(3));
    for (const [index, step] of scenario.entries()) {
      const isCutOff = step.endsWith('in a cut');
      const kind = step.startsWith('dead') ? 'dead' : 'suspect';
      for (const name of isCutOff ? crowd(3) : []) harness.peers.host(name, 'silent');
      harness.advance(isCutOff ? 25_000 : 0);
      harness.clear();
      const { incarnation } = harness.engine.stats();
      harness.hear('w', { kind, node: 'a', incarnation, from: 'w' });
      harness.hear('w', { kind: 'suspect', node: 'a', incarnation: incarnation - 1, from: 'w' });
      const isDelayed = delayed.includes(index);
      expect(harness.sends('alive', addressOf('w')).length === 0).toBe(isDelayed);
      expect(harness.engine.stats().incarnation).toBe(incarnation + Number(!isDelayed));
      for (const name of crowd(3)) {
        harness.peers.host(name, 'answers');
        harness.hear('w', alive(name, incarnation + 1));
      }
      harness.advance(30_000);
      expect(harness.engine.stats().incarnation).toBe(incarnation + 1);
    }
  },
);
