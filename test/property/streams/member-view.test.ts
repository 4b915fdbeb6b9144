/** The streams of a view report exactly the changes of its member list, in the same order to every subscriber. */

import { inspect } from 'node:util';
import * as fc from 'fast-check';
import { merge } from 'rxjs';
import { expect, it } from 'vitest';
import { Journal } from '../../../src/journal/journal.ts';
import type { Member } from '../../../src/model/members/member.ts';
import { MemberView } from '../../../src/streams/member-view.ts';
import { cases } from '../../support/runner/cases.ts';
import { actions, changesOf, isPresent } from '../../support/engine/changes.ts';
import type { Change } from '../../support/engine/changes.ts';

/** The events that the manual promises for a change. */
function eventsOf({ before, after }: Change): object[] {
  if (after === undefined)
    return before ? [{ kind: 'member-reap', members: [{ status: 'left' }] }] : [];
  if (!isPresent(after)) {
    const kind = after.status === 'left' ? 'member-leave' : 'member-failed';
    return before?.status === after.status ? [] : [{ kind, members: [after] }];
  }
  if (!isPresent(before)) return [{ kind: 'member-join', members: [after] }];
  const kind = after.nodeState === 'suspect' ? 'member-suspect' : 'member-refuted';
  const update = { kind: 'member-update', members: [after], previous: [before.tags] };
  return [
    ...(before.nodeState === after.nodeState ? [] : [{ kind, members: [after] }]),
    ...(before.tags.get('role') === after.tags.get('role') ? [] : [update]),
  ];
}

it('each change of a member is one event on member$ or suspicion$, with its time and cause', async () => {
  const property = fc.property(actions, (scenario) => {
    const view = new MemberView();
    const [events, statuses, causes]: [unknown[], unknown[], unknown[]] = [[], [], []];
    const streams = { member: view.member$, suspicion: view.suspicion$ };
    for (const [name, stream] of Object.entries(streams)) {
      merge(stream).subscribe((event) => {
        const isSuspicion = /suspect|refuted/.test(event.kind);
        events.push(isSuspicion === (name === 'suspicion') ? event : name);
      });
    }
    view.status$.subscribe((status) => statuses.push(status));
    view.changed$.subscribe((name) => causes.push([name, view.cause().kind]));
    for (const change of changesOf(scenario)) {
      const { name, at, before, after } = change;
      view.apply(change.facts);
      const [from, to] = [before?.status ?? 'none', after?.status ?? 'none'];
      const cause = { kind: change.facts[0]?.cause.kind, via: '127.0.0.23:7946' };
      expect(events.splice(0)).toMatchObject(
        eventsOf(change).map((event) => ({ ...event, at, cause })),
      );
      const status = { from, to, at, cause, member: { name, status: after?.status ?? from } };
      expect(statuses.splice(0)).toMatchObject(from === to ? [] : [status]);
      expect(causes.splice(0)[0]).toEqual(before === after ? undefined : [name, cause.kind]);
      expect(view.members.get(name)).toEqual(after);
      const since = after?.nodeState === before?.nodeState ? before?.nodeStateSince : at;
      expect(after?.nodeStateSince).toBe(after && since);
    }
  });
  await fc.assert(property, { numRuns: cases(600) });
});

it('members$ emits once for each batch that changes the list, and all streams complete at the end', async () => {
  const property = fc.property(actions, fc.boolean(), (scenario, isByCheckpoint) => {
    const [view, source] = [new MemberView(), new MemberView()];
    const lists: (readonly Member[])[] = [];
    let [calls, completed] = [0, 0];
    view.members$.subscribe((list) => lists.push(list));
    const stop = view.members$.onChange(() => (calls += 1));
    for (const stream of [
      view.members$,
      view.member$,
      view.status$,
      view.suspicion$,
      view.changed$,
    ])
      merge<[unknown]>(stream).subscribe({ complete: () => (completed += 1) });
    expect(lists).toEqual([[]]);
    for (const [index, { facts, before, after, at }] of changesOf(scenario).entries()) {
      const [listsBefore, callsBefore] = [lists.length, calls];
      if (index === 5) stop();
      source.apply(facts);
      if (isByCheckpoint) view.reset({ members: structuredClone([...source.known.values()]) }, at);
      else view.apply(facts);
      expect(lists.length - listsBefore).toBe(Number(before !== after));
      expect(calls - callsBefore).toBe(Number(before !== after && index < 5));
      expect(view.members$.getSnapshot()).toBe(lists.at(-1));
      expect(lists.at(-1)).toEqual([...source.members.values()]);
      expect(view.known).toEqual(source.known);
      expect(JSON.stringify(view.members)).toBe(JSON.stringify(source.members));
    }
    view.close();
    expect(completed).toBe(5);
  });
  await fc.assert(property, { numRuns: cases(400) });
});

it('a subscriber that causes changes in its callback alters neither the events nor their order', async () => {
  const property = fc.property(
    actions,
    fc.constantFrom('member$', 'members$'),
    (scenario, stream) => {
      const batches = changesOf(scenario).map(({ facts }) => facts);
      const [plain, view] = [new MemberView(), new MemberView()];
      const [expected, seen]: [unknown[], unknown[]] = [[], []];
      plain.member$.subscribe((event) => expected.push(event));
      for (const facts of batches) plain.apply(facts);

      const applyNext = (): void => view.apply(batches.shift() ?? []);
      let list: unknown;
      if (stream === 'member$') view.member$.subscribe(applyNext);
      view.member$.subscribe((event) => seen.push(event));
      view.members$.subscribe((members) => {
        list = members;
        if (stream === 'members$') applyNext();
      });
      do {
        expect(list).toBe(view.members$.getSnapshot());
        applyNext();
      } while (batches.length > 0);
      expect(seen).toEqual(expected);
      expect(list).toEqual([...plain.members.values()]);
    },
  );
  await fc.assert(property, { numRuns: cases(400) });
});

it('node.members reads like a Map, and members, events and facts are readable in JSON', async () => {
  const property = fc.property(actions, (scenario) => {
    const journal = new Journal();
    const view = new MemberView({ journal });
    const texts: string[] = [];
    view.member$.subscribe((event) => texts.push(JSON.stringify(event)));
    for (const { facts } of changesOf(scenario)) view.apply(facts);
    texts.push(...journal.entries.map((entry) => JSON.stringify(entry)));
    // Plain JSON has `{}` for a map, and an object with the key "0" for bytes.
    expect(texts.filter((text) => /\{\}|\{"0":/.test(text))).toEqual([]);
    const { members } = view;
    const map = new Map(members);
    const visits: unknown[] = [];
    members.forEach((member, name, all) => visits.push([name, member, all === members]));
    expect(visits).toEqual([...map].map((entry) => [...entry, true]));
    expect([members.size, members.has('x'), inspect(members)]).toEqual([
      map.size,
      map.has('x'),
      inspect(map),
    ]);
    for (const [name, { tags, meta, port }] of members.entries()) {
      const shown = {
        port,
        tags: Object.fromEntries(tags),
        meta: Buffer.from(meta).toString('base64'),
      };
      expect(JSON.parse(JSON.stringify(members))).toMatchObject({ [name]: shown });
    }
  });
  await fc.assert(property, { numRuns: cases(200) });
});

it('a member list that has fallen behind equals the engine’s again after a checkpoint', async () => {
  const property = fc.property(actions, actions, (heard, other) => {
    const [view, source] = [new MemberView(), new MemberView()];
    for (const { facts } of changesOf(heard)) view.apply(facts);
    for (const { facts } of changesOf(other)) source.apply(facts);
    const causes = new Set(['checkpoint']);
    view.changed$.subscribe(() => causes.add(view.cause().kind));
    view.reset({ members: structuredClone([...source.known.values()]) }, 0);
    expect(view.known).toEqual(source.known);
    expect(JSON.parse(JSON.stringify(view.members))).toEqual(
      JSON.parse(JSON.stringify(source.members)),
    );
    expect([...causes]).toEqual(['checkpoint']);
  });
  await fc.assert(property, { numRuns: cases(800) });
});
