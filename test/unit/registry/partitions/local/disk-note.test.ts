/** The note on a server's disk: its format, and when it is saved. */

import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';

import { encodeNote, parseNote } from '../../../../../src/registry/partitions/local/disk-note.ts';
import { play } from '../scenario.ts';
import type { Step } from '../scenario.ts';

const fixtureOf = (name: string): string =>
  readFileSync(new URL(`../../../../fixtures/notes/${name}`, import.meta.url), 'utf8');
const [first, second] = [fixtureOf('version-1'), fixtureOf('version-2')];
const [a, b, c] = ['a', 'b', 'c'].map((node) => JSON.stringify([node, 'log']));

describe('a note', () => {
  it('of version 1 opens whole', () => {
    expect(parseNote('note', first)).toEqual({
      count: 8,
      isUsed: true,
      former: { name: a, peers: [a, b, c], whole: [0, 3, 7] },
      rows: new Map(),
      nodes: new Map(),
    });
  });

  it('of version 2 opens whole, and is written in the same way', () => {
    const note = parseNote('note', second);
    const settled = {
      era: 0,
      epoch: 3,
      group: ['d1@n1', 'd2@n2', 'd3@'],
      missed: [],
      copy: 'whole',
    };
    const ballot = { round: 2, next: ['d1@n1'] };
    const moving = {
      era: 1_000_007,
      epoch: 1,
      group: ['d1@n1', 'd2@n2'],
      missed: ['d2@n2'],
      copy: 'lost',
      promised: ballot,
      voted: { ...ballot, sent: ['d1@n1'] },
    };
    const vacant = { era: 0, epoch: -1, group: ['d3@'], missed: [], copy: 'none' };
    expect(note).toEqual({
      count: 8,
      isUsed: true,
      disk: 'd1',
      cluster: 'c1',
      former: { name: a, peers: [a], whole: [0] },
      nodes: new Map([
        ['d1', 'a'],
        ['d2', 'b'],
      ]),
      rows: new Map<number, object>([
        [0, settled],
        [5, settled],
        [3, moving],
        [7, vacant],
      ]),
    });
    expect(encodeNote(note)).toBe(second);
  });

  it('of a disk that has left its cluster opens as that of a used disk without an id', () => {
    const text = second.replace('"cluster":', '"left":');
    expect(parseNote('note', text)).toEqual({
      count: 8,
      isUsed: true,
      rows: new Map(),
      nodes: new Map(),
    });
  });

  it('of a later version is refused with its remedy', () => {
    expect(() => parseNote('note', '{"version":3}')).toThrow(
      /version 3. Run that release, or delete/,
    );
  });

  // prettier-ignore
  it.each([
    '',
    'null',
    first.slice(0, -9),
    first.replace('"version":1,', ''),
    first.replace('"count":8', '"count":"8"'),
    first.replace('[3,0,2]', '[3,0,5]'),
    first.replace('[7]', '[]'),
    first.replace('"founders":[', '"founders":[1,'),
    ...[
      ['"isUsed":true,', ''], ['"disk":"d1",', ''], ['"cluster":"c1",', ''], ['"c1"', '"c.1"'], ['"cluster":"c1"', '"left":1'], ['"whole":[0]', '"whole":0'],
      ['["d2","b"]', '["d2"]'], ['"era":0', '"era":-1'], ['"epoch":3', '"epoch":"3"'], ['"epoch":-1', '"epoch":-2'], ['"d3@"', '"d3"'],
      ['"missed":[]', '"missed":null'], ['"lost"', '"gone"'], ['"round":2', '"round":0.5'], ['"sent":["d1@n1"]', '"sent":[1]'],
      ['"promised":{"round":2,"next":["d1@n1"]},', ''], [',7]', ',8]'], [',7]', ',5]'], ['"rows":[', '"rows":[null,'], ['"rows":[', '"rows":[[null],'],
    ].map(([from = '', to = '']) => second.replace(from, to)),
  ])('that is damaged is refused (%#)', (text) => {
    expect(() => parseNote('note', text)).toThrow(/the latest text that saveNote has got/);
  });
});

describe('saveNote', () => {
  const alone = (saveNote: (text: string) => unknown, more: Step['own'] = {}): Step => ({
    copies: 1,
    own: { stored: [], saveNote, ...more },
  });
  const full = () => Promise.reject(new Error('ENOSPC'));

  async function noteOfHolder(): Promise<string> {
    const texts: string[] = [];
    await play([alone((text) => texts.push(text))]);
    return texts.at(-1)!;
  }

  it('runs a few times for a thousand new partitions', async () => {
    const texts: string[] = [];
    // The queue yields to the event loop between its calls, which each step allows.
    const turns = Array.from({ length: 6 }, () => ({ ms: 200 }));
    const { server } = await play([
      { ...alone((text) => texts.push(text)), count: 1_000 },
      ...turns,
    ]);
    expect(server.claim?.held.size).toBe(1_000);
    expect(parseNote('note', texts.at(-1)).rows.size).toBe(1_000);
    expect(texts.length).toBeLessThan(12);
  });

  it('has ended before a disk signs a founding', async () => {
    const { outcome, server } = await play([alone(() => new Promise(() => {}))]);
    expect([outcome, server.claim?.signed]).toEqual(['wanted (wanted):', undefined]);
  });

  it('keeps a new copy from serving for as long as it fails', async () => {
    const saveNote = (text: string) => text.includes('"whole"') && full();
    const { server } = await play([{ ...alone(saveNote), ms: 20_000 }]);
    expect([server.partitions.holds(0), server.claim?.declined.size]).toEqual([false, 1]);
  });

  it('is not needed to serve a whole copy after a restart', async () => {
    const { outcome } = await play([alone(full, { stored: [0], note: await noteOfHolder() })]);
    expect(outcome).toBe('held (held): acquire stored');
  });

  it('has ended before a copy that the note calls whole is made anew', async () => {
    const { outcome } = await play([
      alone(() => new Promise(() => {}), { stored: [0], note: await noteOfHolder() }),
      { act: ({ partitions }) => partitions.reportBadCopy(0) },
    ]);
    expect(outcome).toMatch(/^acquiring .*:$/);
  });

  it('runs again if the disk is reported bad during a save, although the text is the same', async () => {
    const [texts, running] = [[] as string[], Promise.withResolvers<void>()];
    const saveNote = (text: string) => (texts.push(text), running.promise);
    const report: Step = { act: ({ partitions }) => partitions.reportBadCopy(0) };
    await play([
      alone(saveNote, { stored: [0], startEmpty: 'always' }),
      report,
      { act: () => running.resolve() },
    ]);
    expect(texts).toEqual([texts[0], texts[0]]);
  });

  it('shows as stuck while it fails, and is retried', async () => {
    let isFull = true;
    const failing = alone((text) => isFull && text.includes('"cluster"') && full());
    expect((await play([failing])).outcome).toContain('failing saveNote-ENOSPC');
    const { outcome } = await play([failing, { act: () => (isFull = false), ms: 12_000 }]);
    expect(outcome).toMatch(/^held \(held\)/);
  });

  it('shows as stuck when it hangs, and then no longer delays a stop', async () => {
    const hanging = alone((text) => text.includes('"cluster"') && new Promise(() => {}));
    const { server } = await play([hanging, { ms: 60_000 }]);
    expect(server.partitions.status()?.partitions[0]?.reason).toContain('saveNote hangs on me');
    expect((await play([hanging, { stop: true }])).outcome).toMatch(/stops late$/);
    expect((await play([hanging, { ms: 60_000 }, { stop: true }])).outcome).toMatch(/stops$/);
  });
});
