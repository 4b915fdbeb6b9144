/** Whoever follows `status$` or `members$` knows what `members` shows, after any history and over any gap. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Member } from '../../../src/model/members/member.ts';
import { MemberView } from '../../../src/streams/member-view.ts';
import { cases } from '../../support/runner/cases.ts';
import { HistoryModel, histories } from '../../support/engine/history-model.ts';

describe('the streams of members', () => {
  it('give a subscriber the current status of every member', async () => {
    await fc.assert(
      fc.property(histories, histories, (heard, missed) => {
        const view = new MemberView();
        const statuses = new Map<string, string>();
        const surprises: unknown[] = [];
        view.status$.subscribe(({ member: { name }, from, to }) => {
          if (from === to || (statuses.get(name) ?? 'none') !== from) surprises.push([from, to]);
          if (to === 'none') statuses.delete(name);
          else statuses.set(name, to);
        });
        let present: readonly Member[] = [];
        view.members$.subscribe((members) => (present = members));

        const model = new HistoryModel(heard);
        for (const fact of model.facts) view.apply([fact]);
        expect(statuses).toEqual(statusesOf(view));
        for (const stimulus of missed) model.take(stimulus);
        view.reset({ members: [...model.members.values()] }, model.now);
        expect(surprises).toEqual([]);
        expect(statuses).toEqual(statusesOf(view));
        expect(present).toEqual([...view.members.values()]);
      }),
      { numRuns: cases(300) },
    );
  });
});

function statusesOf({ members }: MemberView): Map<string, string> {
  return new Map([...members].map(([name, { status }]) => [name, status]));
}
