/** The journal, the view and the plain fold agree after every fact of every history. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Journal, replay } from '../../../src/journal/journal.ts';
import { isReachable } from '../../../src/machines/member-product.ts';
import { evolve } from '../../../src/model/members/evolve.ts';
import type { Members } from '../../../src/model/members/evolve.ts';
import { MemberView } from '../../../src/streams/member-view.ts';
import { cases } from '../../support/runner/cases.ts';
import { HistoryModel, histories } from '../../support/engine/history-model.ts';

const bounds = fc.integer({ min: 1, max: 20 });

describe('replaying the journal', () => {
  it('gives the current members after every fact, however few facts the journal keeps', async () => {
    await fc.assert(
      fc.property(histories, bounds, (history, journalEntriesMax) => {
        const journal = new Journal({ journalEntriesMax });
        const view = new MemberView({ journal });
        const folded: Members = new Map();
        for (const fact of new HistoryModel(history).facts) {
          view.apply([fact]);
          evolve(folded, fact);
          expect(view.known).toEqual(folded);
          expect(journal.replay()).toEqual(folded);
          expect(journal.entries.length).toBeLessThanOrEqual(journalEntriesMax);
          const { nodeState = 'unknown', memberState: member = 'none' } =
            folded.get(fact.name) ?? {};
          if (!isReachable({ node: nodeState, member })) continue; // The view waits for Serf's fact.
          const listed = [...folded].filter(([, { memberState }]) => memberState !== 'none');
          expect(new Map(view.members)).toEqual(new Map(listed));
        }
      }),
      { numRuns: cases(200) },
    );
  });

  it('gives the members at any time that the journal still covers', async () => {
    await fc.assert(
      fc.property(histories, bounds, (history, journalEntriesMax) => {
        const journal = new Journal({ journalEntriesMax });
        const views: Members[] = [new Map()];
        for (const fact of new HistoryModel(history).facts) {
          const next = new Map(views.at(-1));
          evolve(next, fact);
          views.push(next);
          journal.append(fact);
        }
        const { entries, lastIndex } = journal;
        for (const { index } of entries) expect(journal.replay(index)).toEqual(views[index]);
        expect(journal.base).toEqual(views[lastIndex - entries.length]);
      }),
      { numRuns: cases(200) },
    );
  });

  it('gives the same members with and without a checkpoint in the middle', async () => {
    await fc.assert(
      fc.property(histories, fc.nat(), (history, cut) => {
        const journal = new Journal();
        for (const fact of new HistoryModel(history).facts) journal.append(fact);
        const middle = cut % (journal.lastIndex + 1);
        const checkpoint = journal.replay(middle);
        expect(replay(journal.since(middle), checkpoint.values())).toEqual(journal.replay());
      }),
      { numRuns: cases(200) },
    );
  });

  it('gives the current members when checkpoints replace missed facts', async () => {
    await fc.assert(
      fc.property(histories, histories, histories, (before, missed, after) => {
        const journal = new Journal({ journalEntriesMax: 10 });
        const view = new MemberView({ journal });
        const model = new HistoryModel(before);
        view.apply(model.facts);
        for (const stimulus of missed) model.take(stimulus);
        view.reset({ members: [...model.members.values()] }, model.now);
        const count = model.facts.length;
        for (const stimulus of after) model.take(stimulus);
        view.apply(model.facts.slice(count));
        expect(view.known).toEqual(model.members);
        expect(journal.replay()).toEqual(model.members);
      }),
      { numRuns: cases(200) },
    );
  });
});
