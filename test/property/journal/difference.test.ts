/** The facts that are derived from a checkpoint turn any earlier view into that checkpoint. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { factsBetween } from '../../../src/journal/difference.ts';
import { evolve } from '../../../src/model/members/evolve.ts';
import type { Members } from '../../../src/model/members/evolve.ts';
import type { Member } from '../../../src/model/members/member.ts';
import type { MemberEvent } from '../../../src/streams/member-events.ts';
import { MemberView } from '../../../src/streams/member-view.ts';
import { cases } from '../../support/runner/cases.ts';
import { HistoryModel, histories } from '../../support/engine/history-model.ts';

/** What was known before a gap, and what is true after it. */
const gaps = fc.tuple(histories, histories).map(([before, missed]) => {
  const model = new HistoryModel(before);
  const known: Members = new Map(model.members);
  for (const stimulus of missed) model.take(stimulus);
  return { known, now: [...model.members.values()], at: model.now };
});

describe('the facts with which a blocked main thread catches up', () => {
  it('turn the known members into the current ones, field by field', async () => {
    await fc.assert(
      fc.property(gaps, ({ known, now, at }) => {
        const folded: Members = new Map(known);
        for (const fact of factsBetween(known, now, at)) evolve(folded, fact);
        expect(byName(folded.values())).toEqual(byName(now));
      }),
      { numRuns: cases(1000) },
    );
  });

  it('are empty when nothing has changed, even if the records are copies', async () => {
    await fc.assert(
      fc.property(gaps, ({ now, at }) => {
        const copies = now.map((member) => ({ ...member, tags: new Map(member.tags) }));
        expect(factsBetween(byName(now), copies, at)).toEqual([]);
      }),
      { numRuns: cases(200) },
    );
  });

  it('give a subscriber of member$ the current members and their tags', async () => {
    await fc.assert(
      fc.property(gaps, ({ known, now, at }) => {
        const view = new MemberView();
        view.reset({ members: [...known.values()] }, at);
        const seen = new Map([...view.members].map(([name, member]) => [name, seenOf(member)]));
        const surprises: string[] = [];
        view.member$.subscribe((event) => {
          const surprise = follow(seen, event);
          if (surprise !== undefined) surprises.push(surprise);
        });
        view.reset({ members: now }, at);
        expect(surprises).toEqual([]);
        expect(seen).toEqual(
          new Map([...view.members].map(([name, member]) => [name, seenOf(member)])),
        );
      }),
      { numRuns: cases(500) },
    );
  });
});

/** What a subscriber makes of an event. Returns what is odd about it, if anything is. */
function follow(seen: Map<string, Seen>, event: MemberEvent): string | undefined {
  const [member] = event.members;
  if (member === undefined) return `${event.kind} about nobody`;
  const { name } = member;
  const before = seen.get(name);
  const role = member.tags.get('role');
  switch (event.kind) {
    case 'member-join':
      seen.set(name, { isHere: true, role });
      return before?.isHere === true ? `${name} joined twice` : undefined;
    case 'member-update':
      seen.set(name, { isHere: before?.isHere ?? false, role });
      return before === undefined || event.previous[0]?.get('role') !== before.role
        ? `${name} was not what it is said to have been`
        : undefined;
    case 'member-failed':
      seen.set(name, { isHere: false, role });
      return before?.isHere === true ? undefined : `${name} failed without being here`;
    case 'member-leave':
      // Forced, a failed member leaves without coming back before.
      seen.set(name, { isHere: false, role });
      return before === undefined ? `${name} left without being known` : undefined;
    case 'member-reap':
      return seen.delete(name) ? undefined : `${name} was reaped without being known`;
    default:
      return event satisfies never;
  }
}

interface Seen {
  readonly isHere: boolean;
  readonly role: string | undefined;
}

function seenOf(member: Member): Seen {
  const isHere = member.memberState === 'alive' || member.memberState === 'leaving';
  return { isHere, role: member.tags.get('role') };
}

function byName(members: Iterable<Member>): Map<string, Member> {
  return new Map([...members].map((member) => [member.name, member]));
}
