/** What the web page is told from the journal. */

import { expect, it } from 'vitest';

import { reasonsFor } from '../../../../src/journal/explanation.ts';
import { Journal } from '../../../../src/journal/journal.ts';
import type { Fact } from '../../../../src/model/members/fact.ts';
import { membersAt } from '../../../../src/node/observing/history.ts';
import { dataRoutes } from '../../../../src/ports/ui/data-routes.ts';
import type { ShownHistory } from '../../../../src/ports/ui/protocol.ts';
import type { UiSources } from '../../../../src/ports/ui/ui-sources.ts';
import { arrival, claim, fact } from '../../../support/engine/facts.ts';
import { failed, gossip, observer } from '../../journal/reasons.ts';

const feed = { instancesIn: () => [], avoidedIn: () => [] };

function ask(facts: readonly Fact[], path: string, query: string, journalEntriesMax = 100) {
  const journal = new Journal({ journalEntriesMax });
  for (const each of facts) journal.append(each);
  const node = {
    name: observer,
    journal,
    why: (name: string) => reasonsFor(journal, name, observer),
    at: (time: number) => membersAt(journal, time),
  };
  return dataRoutes({ node } as unknown as UiSources, feed).get(path)?.(
    new URLSearchParams(query),
    false,
  );
}

const leave = [
  ...arrival('web', 1_000),
  fact({ kind: 'member-leaving', at: 2_000, statusTime: 5 }),
  ...failed(3_000, gossip),
];

it('the page names the member that knows the reason for a failure', async () => {
  expect(await ask([...arrival(), ...failed(4_000, gossip, 'a')], 'why', 'node=web')).toMatchObject(
    {
      remark:
        'No suspicion came first, so probably its process is gone. The log of a has the details.',
    },
  );
});

it('the page gets the time at which a node began to leave, and the changes around it', async () => {
  expect(await ask(leave, 'then', 'time=2500')).toMatchObject({
    nodes: [{ name: 'web', status: 'leaving', since: 2_000, tags: [['role', 'web']] }],
    previous: 2_000,
    next: 3_000,
  });
});

it.each([
  ['the start', 100, 999, 1_000],
  ['what a full journal has dropped', 2, 1_999, 2_000],
])(
  'the page learns where the history begins, for a time before %s',
  async (_, max, time, beginsAt) => {
    expect(await ask(leave, 'then', `time=${time}`, max)).toMatchObject({ beginsAt, nodes: [] });
    expect(await ask(leave, 'then', `time=${beginsAt}`, max)).toMatchObject({ nodes: [{}] });
  },
);

it.each([observer, ''])(
  'the history does not name “%s” as the one who accused the agent',
  async (accuser) => {
    const cause = { kind: 'refutation', accuser, claim: 'suspect' } as const;
    const refuted = fact({ kind: 'node-refreshed', name: observer, at: 9, cause, ...claim(2) });
    expect(await ask([...arrival(observer), refuted], 'steps', '')).toMatchObject({
      steps: [
        {},
        { text: 'Another node claimed that us is suspect. us refuted that, with incarnation 2.' },
      ],
    });
  },
);

it('the page gets only the latest 20,000 entries of a larger history, but those of any one node', async () => {
  const changes = Array.from({ length: 20_000 }, (_, at) =>
    fact({ kind: at % 2 === 0 ? 'member-leaving' : 'member-stayed', at, statusTime: at }),
  );
  const facts = [...arrival('old'), ...arrival(), ...changes];
  const { steps } = (await ask(facts, 'steps', '', 50_000)) as ShownHistory;
  expect([steps.length, steps[0]?.status]).toEqual([20_000, 'leaving']);
  expect(await ask(facts, 'steps', 'node=old', 50_000)).toMatchObject({ steps: [{ name: 'old' }] });
});

it('the page does not call the time at which a push/pull first listed a node its join', async () => {
  const cause = { kind: 'push-pull', via: '10.0.0.2:7946' } as const;
  const facts = [...arrival().map((each) => ({ ...each, cause })), ...failed(4_000, gossip)];
  expect(await ask(facts, 'steps', '')).toMatchObject({
    steps: [{ text: expect.stringMatching(/^us learned of it at 127/) }, {}],
  });
  expect(await ask(facts, 'then', 'time=3999')).toMatchObject({ nodes: [{ isFirstSight: true }] });
  expect(await ask(facts, 'then', 'time=4000')).toMatchObject({ nodes: [{ isFirstSight: false }] });
});

it('a full journal still tells since when a node has had its status, and whether that is a first sight', async () => {
  const cause = { kind: 'push-pull', via: '10.0.0.2:7946' } as const;
  const facts = [
    ...arrival('old', 500).map((each) => ({ ...each, cause })),
    ...leave.slice(0, 3),
    ...arrival('new', 3_000),
  ];
  const nodes = [
    { name: 'old', since: 500, isFirstSight: true },
    { name: 'web', since: 2_000, isFirstSight: false },
    { name: 'new', since: 3_000, isFirstSight: false },
  ];
  for (const max of [100, 1])
    expect(await ask(facts, 'then', 'time=3000', max)).toMatchObject({ nodes });
});
