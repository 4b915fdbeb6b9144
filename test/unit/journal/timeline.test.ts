import { expect, it } from 'vitest';
import { reasonsFor } from '../../../src/journal/explanation.ts';
import { Journal } from '../../../src/journal/journal.ts';
import { Timeline } from '../../../src/journal/timeline.ts';
import { arrival, claim, fact } from '../../support/engine/facts.ts';

const address = { ip: '10.0.0.2', port: 7946 };
const gossip = { kind: 'gossip', via: '10.0.0.2:7946' } as const;

function journalOf(facts: readonly ReturnType<typeof fact>[], journalEntriesMax = 100): Journal {
  const journal = new Journal({ journalEntriesMax });
  for (const each of facts) journal.append(each);
  return journal;
}

it('the timeline lists the changes of all nodes in order, with the names of their sources', () => {
  const journal = journalOf([
    fact({ kind: 'node-joined', name: 'db', at: 1, ...claim(1), address }),
    fact({ kind: 'member-joined', name: 'db', at: 1, memberState: 'alive', statusTime: 0 }),
    ...arrival('web', 2),
    fact({ kind: 'node-suspected', at: 5, incarnation: 1, from: 'db', cause: gossip }),
    fact({ kind: 'member-time-advanced', name: 'db', at: 6, statusTime: 9 }),
  ]);
  const timeline = new Timeline(journal, 'me');
  expect(timeline.read()).toEqual([
    { index: 1, at: 1, name: 'db', status: 'alive', text: expect.stringContaining('It joined at') },
    { index: 3, at: 2, name: 'web', status: 'alive', text: expect.stringContaining('It joined') },
    {
      index: 5,
      at: 5,
      name: 'web',
      status: 'suspect',
      text: 'db suspects it, heard by gossip from db (10.0.0.2:7946).',
    },
  ]);
  expect(timeline.read()).toEqual([]);

  journal.append(fact({ kind: 'node-refuted', at: 7, ...claim(2), cause: gossip }));
  expect(timeline.read()).toMatchObject([
    { index: 7, status: 'alive', text: expect.stringContaining('It refuted the suspicion after') },
  ]);
});

it('the timeline gives only the latest steps of a burst on request, and goes on after all of them', () => {
  const journal = journalOf(['a', 'b', 'c'].flatMap((name) => arrival(name)));
  const [timeline, whole] = [new Timeline(journal, 'me'), new Timeline(journal, 'me')];
  expect(timeline.read(2)).toEqual(whole.read().slice(1));
  journal.append(fact({ kind: 'node-suspected', name: 'a', incarnation: 1, from: 'b' }));
  expect(timeline.read(2)).toEqual(whole.read());
});

it('the timeline names the tags that changed', () => {
  const previousTags = new Map([
    ['role', 'web'],
    ['zone', 'eu'],
  ]);
  const journal = journalOf([
    ...arrival(),
    fact({ kind: 'node-refreshed', at: 3, ...claim(2, 'db'), cause: gossip }),
    fact({ kind: 'member-updated', at: 3, previousTags }),
  ]);
  const [, changed] = new Timeline(journal, 'me').read();
  expect(changed?.text).toContain('Its tags changed: role=db (was web), no zone (was eu).');
});

it('the timeline leaves out that a node has only opened its registry', () => {
  const { tags, ...same } = claim(2);
  const refreshed = { ...same, tags: new Map([...tags, ['rg', '1:abc']]), cause: gossip };
  const journal = journalOf([
    ...arrival(),
    fact({ kind: 'node-refreshed', at: 3, ...refreshed }),
    fact({ kind: 'member-updated', at: 3, previousTags: tags }),
  ]);
  expect(new Timeline(journal, 'me').read()).toMatchObject([{ index: 1 }]);
});

it('the timeline includes members whose first entries the journal has dropped', () => {
  const left = fact({ kind: 'node-failed', at: 9, incarnation: 1, from: 'db', cause: gossip });
  const journal = journalOf([...arrival('db'), ...arrival('web'), left], 1);
  expect(new Timeline(journal, 'me').read()).toMatchObject([{ name: 'web', index: 5 }]);
});

it('the timeline no longer knows the address of a node that was forgotten or has moved', () => {
  const at = (ip: string) => ({ ...claim(1), address: { ip, port: 7946 } });
  const journal = journalOf([
    ...arrival('web'),
    fact({ kind: 'node-joined', name: 'gone', ...at('10.0.0.2') }),
    fact({ kind: 'node-joined', name: 'moved', ...at('10.0.0.3') }),
    fact({ kind: 'node-joined', name: 'moved', ...at('10.0.0.4') }),
    fact({ kind: 'node-forgotten', name: 'gone' }),
  ]);
  const timeline = new Timeline(journal, 'me');
  timeline.read();
  const heardFrom = (via: string) => {
    const cause = { kind: 'gossip', via } as const;
    journal.append(fact({ kind: 'node-suspected', incarnation: 1, from: 'db', cause }));
    return timeline.read()[0]?.text.replace(/.* from /, '');
  };
  expect(['10.0.0.2:7946', '10.0.0.3:7946', '10.0.0.4:7946'].map(heardFrom)).toEqual([
    '10.0.0.2:7946.',
    '10.0.0.3:7946.',
    'moved (10.0.0.4:7946).',
  ]);
});

const withRegistry = (incarnation: number, rg?: string) => ({
  ...claim(incarnation),
  tags: new Map(rg === undefined ? [] : [['rg', rg]]),
});

it.each([
  ['another registry', '1:a', '1:b', /^It restarted before me missed it/],
  ['no registry yet', '1:a', undefined, /^It restarted before me missed it/],
  ['never a registry', undefined, undefined, /It may have restarted, or refuted a suspicion/],
])(
  'the timeline and the reasons show the quick restart of a node with %s',
  (_, before, after, text) => {
    const journal = journalOf([
      fact({ kind: 'node-joined', ...withRegistry(1, before) }),
      fact({ kind: 'member-joined', memberState: 'alive', statusTime: 0 }),
      fact({ kind: 'node-refreshed', at: 9, ...withRegistry(2, after) }),
    ]);
    const steps = [{ at: 1 }, { at: 9, text: expect.stringMatching(text) }];
    expect(new Timeline(journal, 'me').read()).toMatchObject(steps);
    expect(reasonsFor(journal, 'web', 'me')).toMatchObject({ since: 9, chain: steps });
  },
);

it.each([
  ['the same registry', '1:a', gossip],
  ['a command of its own', undefined, { kind: 'command', command: 'set-tags' } as const],
])('a higher incarnation with %s is no restart', (_, rg, cause) => {
  const journal = journalOf([
    fact({ kind: 'node-joined', ...withRegistry(1, rg) }),
    fact({ kind: 'member-joined', memberState: 'alive', statusTime: 0 }),
    fact({ kind: 'node-refreshed', at: 9, cause, ...withRegistry(2, rg) }),
  ]);
  expect(new Timeline(journal, 'me').read()).toHaveLength(1);
  expect(reasonsFor(journal, 'web', 'me').since).toBe(1);
});

it('the start of a status that the journal has dropped follows a clock that is set back', () => {
  let correctionMs = 0;
  const journal = new Journal({ journalEntriesMax: 1, correctionMs: () => correctionMs });
  for (const each of [...arrival('web', 9_000), ...arrival('db', 9_500)]) journal.append(each);
  correctionMs = -5_000;
  expect(reasonsFor(journal, 'web', 'me').since).toBe(4_000);
});
