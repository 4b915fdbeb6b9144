import { describe, expect, it } from 'vitest';
import { Causes } from '../../../src/journal/causes.ts';
import type { Cause, Fact } from '../../../src/model/members/fact.ts';
import { MemberView } from '../../../src/streams/member-view.ts';
import { arrival, claim, fact } from '../../support/engine/facts.ts';
import { consequence, gossip, pushPull, ranOut, report } from './reasons.ts';

/** The cause of the last of these facts, as users read it. */
function causeOf(...facts: readonly Fact[]): Cause | undefined {
  const causes = new Causes();
  return facts.map((each) => causes.complete(each)).at(-1)?.cause;
}

const probe: Cause = { kind: 'probe', report };
const suspected = fact({ kind: 'node-suspected', incarnation: 1, from: 'a', cause: probe });
const confirmed = fact({ kind: 'suspicion-confirmed', incarnation: 1, from: 'b', cause: gossip });
const memberFailed = fact({ kind: 'member-failed', cause: consequence });
const intent: Cause = { kind: 'intent', time: 7, via: '10.0.0.3:7946' };
const leaving = fact({ kind: 'member-leaving', statusTime: 7, cause: intent });
const memberLeft = fact({
  kind: 'member-left',
  statusTime: 7,
  forced: false,
  cause: consequence,
});
const pruned = fact({ kind: 'member-reaped', reason: 'prune', cause: consequence });

function nodeFailed(from: string, cause: Cause): Fact {
  return fact({ kind: 'node-failed', incarnation: 1, from, cause });
}

describe('the cause of', () => {
  it('a suspicion, and of its refutation, names the accusers', () => {
    expect(causeOf(suspected)).toEqual({ ...probe, by: 'a', accusers: ['a'] });
    const refuted = fact({ kind: 'node-refuted', ...claim(2), cause: gossip });
    expect(causeOf(suspected, confirmed, refuted)).toEqual({ ...gossip, accusers: ['a', 'b'] });
    expect(causeOf(suspected, refuted, suspected, refuted)).toMatchObject({ accusers: ['a'] });
  });

  it('a failure says who suspected, who confirmed and who declared it', () => {
    const facts = [...arrival(), suspected, confirmed, nodeFailed('c', gossip), memberFailed];
    expect(causeOf(...facts)).toEqual({ ...gossip, accusers: ['a', 'b'], by: 'c' });
  });

  it('a failure after a timeout keeps the engine’s details of the suspicion', () => {
    const cause = causeOf(suspected, nodeFailed('us', ranOut), memberFailed);
    expect(cause).toEqual({ ...ranOut, by: 'us' });
  });

  it('the death of a process says that it ended', () => {
    const gone: Cause = { kind: 'process-gone', witnesses: ['us', 'a'], checkedForMs: 20 };
    expect(causeOf(nodeFailed('us', gone), memberFailed)).toEqual({ ...gone, by: 'us' });
  });

  it('a leave says by which intent, also if the member failed on its way out', () => {
    const left = fact({ kind: 'node-left', incarnation: 1, cause: gossip });
    const known = { time: 7, via: '10.0.0.3:7946' };
    expect(causeOf(leaving)).toEqual({ ...intent, intent: known });
    expect(causeOf(leaving, left, memberLeft)).toEqual({ ...gossip, intent: known });
    const cause = causeOf(leaving, nodeFailed('a', pushPull), memberLeft);
    expect(cause).toEqual({ ...pushPull, by: 'a', intent: known });
  });

  it('a later change does not name a leave that was withdrawn', () => {
    const stayed = fact({ kind: 'member-stayed', statusTime: 8, cause: { ...intent, time: 8 } });
    expect(causeOf(leaving, stayed, nodeFailed('a', gossip), memberFailed)).toEqual({
      ...gossip,
      by: 'a',
    });
  });

  it('a forced leave and a prune says that somebody forced it', () => {
    const forced = fact({ kind: 'member-left', statusTime: 7, forced: true, cause: intent });
    expect(causeOf(forced)).toEqual({ ...intent, forced: true });
    expect(causeOf(forced, pruned)).toEqual({ ...intent, forced: true });
    const command: Cause = { kind: 'command', command: 'force-leave' };
    const told = fact({ kind: 'member-leaving', statusTime: 7, cause: command });
    expect(causeOf(told)).toMatchObject({ ...command, forced: true });
    const gone = nodeFailed('a', gossip);
    expect(causeOf(told, gone, memberLeft)).toMatchObject({ ...gossip, forced: true });
  });

  it('a join says how it was received, and names an earlier leave intent', () => {
    const [joined] = arrival() as [Fact];
    const member = { kind: 'member-joined', statusTime: 5, cause: consequence } as const;
    expect(causeOf(joined, fact({ ...member, memberState: 'alive' }))).toEqual(joined.cause);
    expect(causeOf(joined, fact({ ...member, memberState: 'leaving' }))).toEqual({
      ...joined.cause,
      intent: { time: 5, via: undefined },
    });
  });

  it('a change from a checkpoint names no source', () => {
    const missed: Cause = { kind: 'checkpoint' };
    const facts = [
      fact({ kind: 'node-suspected', incarnation: 1, from: '', cause: missed }),
      nodeFailed('', missed),
      fact({ kind: 'member-failed', cause: missed }),
      fact({ kind: 'member-reaped', reason: 'prune', cause: missed }),
    ];
    for (const count of facts.keys()) {
      expect(causeOf(...facts.slice(0, count + 1))).toEqual(missed);
    }
  });
});

it('member$ and status$ report the same cause for a change', () => {
  const view = new MemberView();
  const causes: Cause[] = [];
  view.apply(arrival());
  view.member$.subscribe(({ cause }) => causes.push(cause));
  view.status$.subscribe(({ cause }) => causes.push(cause));
  view.apply([nodeFailed('a', gossip), memberFailed]);
  expect(causes).toEqual([
    { ...gossip, by: 'a' },
    { ...gossip, by: 'a' },
  ]);
});
