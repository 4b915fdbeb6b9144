/** The journal returns the members as they were at a given time, and exactly the facts that match a query. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Journal } from '../../../src/journal/journal.ts';
import { evolve } from '../../../src/model/members/evolve.ts';
import type { Members } from '../../../src/model/members/evolve.ts';
import { reasonsFor, stepsMax } from '../../../src/journal/explanation.ts';
import { FolkmootError } from '../../../src/model/error.ts';
import { historyOf, membersAt } from '../../../src/node/observing/history.ts';
import type { HistoryOptions } from '../../../src/node/observing/history.ts';
import { cases } from '../../support/runner/cases.ts';
import { HistoryModel, histories } from '../../support/engine/history-model.ts';

const bounds = fc.integer({ min: 1, max: 60 });

describe('the members that the journal reports for a given time', () => {
  it('follow from all facts until then, or the journal says that it does not know', async () => {
    await fc.assert(
      fc.property(histories, bounds, fc.nat(), (history, journalEntriesMax, offset) => {
        const model = new HistoryModel(history);
        const journal = journalOf(model, journalEntriesMax);
        const time = 1_000_000 + (offset % (model.now - 1_000_000 + 10));
        const folded: Members = new Map();
        for (const fact of model.facts) if (fact.at <= time) evolve(folded, fact);
        const listed = [...folded].filter(([, { memberState }]) => memberState !== 'none');
        const known = new Map(listed);
        const expected = time < (journal.baseAt ?? -Infinity) ? 'ERR_OPTION' : known;
        expect(attempt(() => membersAt(journal, time))).toEqual(expected);
        expect(attempt(() => membersAt(journal, new Date(time)))).toEqual(expected);
      }),
      { numRuns: cases(500) },
    );
  });

  it('are the current members, if nothing has happened since', async () => {
    await fc.assert(
      fc.property(histories, bounds, (history, journalEntriesMax) => {
        const model = new HistoryModel(history);
        const journal = journalOf(model, journalEntriesMax);
        const listed = [...model.members].filter(([, { memberState }]) => memberState !== 'none');
        expect(membersAt(journal, model.now)).toEqual(new Map(listed));
        expect(membersAt(journal, model.now + 1e9)).toEqual(new Map(listed));
      }),
      { numRuns: cases(200) },
    );
  });
});

describe('a query of the history', () => {
  it('returns each stored fact once and in order, however it is split by names or kinds', async () => {
    await fc.assert(
      fc.property(histories, bounds, (history, journalEntriesMax) => {
        const model = new HistoryModel(history);
        const journal = journalOf(model, journalEntriesMax);
        const all = historyOf(journal);
        expect(all.map(({ fact }) => fact)).toMatchObject(model.facts.slice(-journalEntriesMax));
        const byName = Map.groupBy(all, ({ fact }) => fact.name);
        for (const name of ['a', 'b', 'c', 'nobody'])
          expect(historyOf(journal, { name })).toEqual(byName.get(name) ?? []);
        for (const [kind, entries] of Map.groupBy(all, ({ fact }) => fact.kind))
          expect(historyOf(journal, { kinds: [kind] })).toEqual(entries);
        expect(historyOf(journal, { kinds: model.facts.map(({ kind }) => kind) })).toEqual(all);
        expect(historyOf(journal, { kinds: [] })).toEqual([]);
      }),
      { numRuns: cases(200) },
    );
  });

  it('begins with the facts of the given millisecond, and leaves out the earlier ones', async () => {
    await fc.assert(
      fc.property(histories, bounds, (history, journalEntriesMax) => {
        const journal = journalOf(new HistoryModel(history), journalEntriesMax);
        let rest = historyOf(journal);
        for (const [at, entries] of Map.groupBy(rest, ({ fact }) => fact.at)) {
          expect(historyOf(journal, { since: at })).toEqual(rest);
          rest = rest.slice(entries.length);
          expect(historyOf(journal, { since: at + 1 })).toEqual(rest);
        }
      }),
      { numRuns: cases(200) },
    );
  });

  it('with several filters returns the facts that each of them returns alone', async () => {
    await fc.assert(
      fc.property(
        histories,
        bounds,
        fc.option(fc.constantFrom('a', 'b', 'nobody'), { nil: undefined }),
        fc.option(fc.integer({ min: 1_000_000, max: 1_030_000 }), { nil: undefined }),
        (history, journalEntriesMax, name, since) => {
          const journal = journalOf(new HistoryModel(history), journalEntriesMax);
          const found = (options: HistoryOptions) => new Set(historyOf(journal, options));
          const kinds = ['node-joined', 'member-failed'] as const;
          const common = found({ name }).intersection(found({ since }));
          expect(historyOf(journal, { name, since })).toEqual([...common]);
          expect(historyOf(journal, { name, since, kinds })).toEqual([
            ...common.intersection(found({ kinds })),
          ]);
        },
      ),
      { numRuns: cases(200) },
    );
  });
});

describe('the reasons for a status', () => {
  it('are a few stored facts, in order, that explain the current status', async () => {
    await fc.assert(
      fc.property(histories, bounds, (history, journalEntriesMax) => {
        const model = new HistoryModel(history);
        const journal = journalOf(model, journalEntriesMax);
        for (const name of ['a', 'b', 'c', 'nobody']) {
          const { status, since, chain, gaps } = reasonsFor(journal, name, 'z');
          const member = model.members.get(name);
          const isListed = member !== undefined && member.memberState !== 'none';
          expect(isListed ? [member.status] : ['reaped', 'unknown']).toContain(status);
          expect(since === undefined).toBe(status === 'unknown');
          expect(chain.length).toBeLessThanOrEqual(stepsMax);
          const told = chain.flatMap(({ entries }) => entries);
          for (const { fact } of told) expect(fact.name).toBe(name);
          expect(told).toEqual([...told].sort((one, other) => one.index - other.index));
          expect(!isListed || gaps.length > 0 || chain.length > 0).toBe(true);
        }
      }),
      { numRuns: cases(300) },
    );
  });
});

/** What a call returns, or the code of the error that it throws. */
function attempt(call: () => unknown): unknown {
  try {
    return call();
  } catch (error) {
    return FolkmootError.is(error) ? error.code : error;
  }
}

function journalOf(model: HistoryModel, journalEntriesMax: number): Journal {
  const journal = new Journal({ journalEntriesMax });
  const address = { ip: '127.0.0.9', port: 7_946 };
  for (const fact of model.facts) {
    // The model knows of disputes, but not between whom.
    const isDispute = fact.kind === 'name-conflicted';
    journal.append(isDispute ? { ...fact, existing: address, other: address } : fact);
  }
  return journal;
}
