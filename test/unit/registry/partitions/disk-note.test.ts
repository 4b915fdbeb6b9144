/** The note on a server's disk: its format, and when it is saved. */

import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';

import { encodeNote, parseNote } from '../../../../src/registry/partitions/disk-note.ts';
import { play } from './scene.ts';
import type { Step } from './scene.ts';

const fixture = readFileSync(new URL('../../../fixtures/notes/version-1', import.meta.url), 'utf8');
const [a, b, c, me] = ['a', 'b', 'c', 'me'].map((node) => JSON.stringify([node, 'log']));

describe('a note', () => {
  it('of version 1 opens whole, and is written in the same way', () => {
    const note = parseNote('note', fixture);
    const groups = new Map([
      [0, [a, b, c]],
      [3, [a, c]],
      [7, []],
    ]);
    expect(note).toEqual({ member: a, count: 8, founders: [a, b], groups });
    expect(encodeNote(note)).toBe(fixture);
  });

  it('of a later version is refused with its remedy', () => {
    expect(() => parseNote('note', '{"version":2}')).toThrow(
      /version 2. Run that release, or delete/,
    );
  });

  it.each([
    '',
    'null',
    fixture.slice(0, -9),
    fixture.replace('"version":1,', ''),
    fixture.replace('"count":8', '"count":"8"'),
    fixture.replace('[3,0,2]', '[3,0,5]'),
    fixture.replace('[7]', '[]'),
    fixture.replace('"founders":[', '"founders":[1,'),
  ])('that is damaged is refused (%#)', (text) => {
    expect(() => parseNote('note', text)).toThrow(/the latest text that saveNote has got/);
  });
});

describe('saveNote', () => {
  const fresh: Step = { see: 'a held', own: { stored: [] } };
  const noteOf = (group: readonly (string | undefined)[]): string =>
    encodeNote({
      member: me,
      count: 1,
      founders: undefined,
      groups: new Map([[0, group as string[]]]),
    });

  it('runs a few times for a thousand new partitions', async () => {
    const texts: string[] = [];
    const own = { stored: [], saveNote: (text: string) => texts.push(text) };
    // The queue yields to the event loop between its calls, which each step allows.
    const turns = Array.from({ length: 6 }, () => ({ ms: 200 }));
    const { server } = await play([{ count: 1_000, copies: 1, own }, ...turns]);
    expect(server.claim?.held).toHaveLength(1_000);
    expect(parseNote('note', texts.at(-1)).groups.size).toBe(1_000);
    expect(texts.length).toBeLessThan(12);
  });

  it.each([
    ['no note', undefined],
    ['a note that lists a file which is gone', noteOf([a, me])],
  ])('has ended before a copy begins on a disk with %s', async (_, note) => {
    const own = { stored: [], note, saveNote: () => new Promise(() => {}) };
    expect((await play([{ ...fresh, own }])).outcome).toBe('acquiring (wanted):');
  });

  it('keeps a new copy from serving for as long as it fails', async () => {
    const saveNote = (text: string) => text.includes('[[0,') && Promise.reject(new Error('ENOSPC'));
    const { server } = await play([{ ...fresh, own: { stored: [], saveNote }, ms: 20_000 }]);
    expect([server.partitions.holds(0), server.claim?.declined.size]).toEqual([false, 1]);
  });

  it('shows as stuck while it fails, but lets a whole copy serve, and is retried', async () => {
    let isFull = true;
    const own = { saveNote: () => isFull && Promise.reject(new Error('ENOSPC')) };
    const full: Step = { see: 'a held', own };
    expect((await play([full])).outcome).toMatch(/^held \(held failing saveNote-ENOSPC\)/);
    const { outcome } = await play([full, { act: () => (isFull = false), ms: 6_000 }]);
    expect(outcome).toBe('held (held):');
  });

  it('shows as stuck when it hangs, and then no longer delays a stop', async () => {
    const hanging: Step = { see: 'a held', own: { saveNote: () => new Promise(() => {}) } };
    const { server } = await play([hanging, { ms: 60_000 }]);
    expect(server.partitions.status()?.partitions[0]).toMatchObject({
      conditions: ['stuck'],
      reason: 'saveNote hangs on me',
    });
    expect((await play([hanging, { stop: true }])).outcome).toMatch(/stops late$/);
    expect((await play([hanging, { ms: 60_000 }, { stop: true }])).outcome).toMatch(/stops$/);
  });
});
