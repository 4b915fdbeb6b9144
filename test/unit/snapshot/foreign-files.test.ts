/** Snapshot files that an editor has saved, and files that are no snapshots. */

import { describe, expect, it } from 'vitest';
import type { Note } from '../../../src/core/output.ts';
import { openSnapshot } from '../../../src/snapshot/snapshot-file.ts';
import { MemoryDisk } from '../../support/snapshot/memory-disk.ts';
import {
  at,
  joined,
  openFixture,
  path,
  plain,
  replayOptions,
} from '../../support/snapshot/snapshot-fixture.ts';

const lines = [
  'alive: a 127.0.0.1:1',
  'alive: b 127.0.0.1:2',
  'not-alive: b',
  'clock: 7',
  'event-clock: 8',
  'query-clock: 9',
];
const clean = lines.map((line) => `${line}\n`).join('');

async function open(content: string) {
  const disk = new MemoryDisk({ [path]: content });
  const before = disk.bytes(path).slice();
  const notes: Note[] = [];
  const options = {
    ...replayOptions,
    path,
    disk,
    now: () => 0,
    clocks: () => undefined,
    note: (note: Note) => notes.push(note),
  };
  const file = await openSnapshot(options).catch((error: unknown) => error as Error);
  if (file instanceof Error)
    return { refusal: file.message, isUntouched: Buffer.compare(before, disk.bytes(path)) === 0 };
  await file.close();
  return {
    state: plain(file.state),
    warnings: notes.filter(({ level }) => level === 'warn').map(({ fields }) => fields),
  };
}

describe('a snapshot that an editor has saved', () => {
  it.each([
    ['with CR LF', clean.replaceAll('\n', '\r\n')],
    ['with a byte order mark', `\uFEFF${clean}`],
    ['with blanks at the ends of lines', clean.replaceAll('\n', ' \t\n')],
    ['without its last line break', clean.trimEnd()],
    ['with CR LF, but not after the last line', clean.trimEnd().replaceAll('\n', '\r\n')],
    ['with empty lines', `\n${clean.replaceAll('\n', '\n\n')}`],
  ])('%s is read whole', async (_, content) => {
    expect(await open(content)).toEqual({
      state: { nodes: { a: '127.0.0.1:1' }, clocks: [7, 8, 9] },
      warnings: [],
    });
  });
});

describe('a last line without a line break', () => {
  const before = 'alive: web-1 10.0.0.1:7946\nalive: web-10 10.0.0.2:7946\nclock: 120\n';

  it.each([
    'alive: db 10.0.0.3:7946',
    '# failed: db 10.0.0.3:7946',
    'not-alive: web-10',
    'clock: 121',
    'leave',
  ])('counts if it cannot be the start of another line: %s', async (line) => {
    expect(await open(before + line)).toEqual(await open(`${before}${line}\n`));
  });

  it.each([
    'alive: db 10.0.0.3:794',
    'alive: db 10.0.0',
    'not-alive: web-1',
    'not-alive: we',
    'clock: 12',
  ])('is ignored and quoted in a warning if it may be cut short: %s', async (line) => {
    const { state, warnings } = await open(before + line);
    expect(state).toEqual((await open(before)).state);
    expect(warnings).toMatchObject([{ line, tornBytes: line.length }]);
  });
});

describe('a file that is not a snapshot', () => {
  it.each([
    ['JSON', '{\n  "node_name": "a"\n}\n'],
    ['one line of JSON', '["cg8StVXbQJ0gPvMd9o7yrg=="]'],
    ['a script', '#!/bin/sh\n# starts it\nexec server\n'],
    ['a text with one line that could be of a snapshot', `leave\n${'some words\n'.repeat(200)}`],
    ['nothing but comments', '# Notes\n\n# Call Ann\n'],
    ['a sentence that begins like a line', 'leave this file alone'],
    ['a disk image', '\0'.repeat(2 * 1024 * 1024)],
    ['a snapshot with CR alone', clean.replaceAll('\n', '\r')],
    ['a snapshot in UTF-16', clean.replaceAll(/[^]/g, '$&\0')],
  ])('is refused and left as it is: %s', async (_, content) => {
    expect(await open(content)).toEqual({
      refusal: expect.stringContaining('is no snapshot'),
      isUntouched: true,
    });
  });

  it.each([
    ['nothing', ''],
    ['the start of the first line', 'ali'],
    ['most of the first line', 'alive: a 127.0'],
    ['zeros, as after a power failure', '\0'.repeat(4_096)],
  ])('does not include a file that has only %s', async (_, content) => {
    expect((await open(content)).state).toEqual({ nodes: {}, clocks: [0, 0, 0] });
  });
});

describe('a complete last line without a line break', () => {
  it('gets one before the next line', async () => {
    const fixture = await openFixture(new MemoryDisk({ [path]: 'alive: a 127.0.0.1:7946' }));
    await fixture.tell(joined('b', at(2)));
    await fixture.pass(500);
    await fixture.tell(joined('c', at(3)));
    await fixture.file.close();
    expect(fixture.text).toBe(
      'alive: a 127.0.0.1:7946\nalive: b 127.0.0.1:2\nalive: c 127.0.0.1:3\n',
    );
  });
});

describe('compaction', () => {
  it.each([
    { others: 0, compactions: 1 },
    { others: 1, compactions: 0 },
  ])('on Windows goes on writing, with $others other readers', async ({ others, compactions }) => {
    const disk = new MemoryDisk({ [path]: 'clock: 7\n'.repeat(200) });
    disk.locksOpenFiles = true;
    if (others > 0) await disk.open(path, 0o644);
    const fixture = await openFixture(disk, { compactBytesMin: 1_000 });
    await fixture.pass(500);
    await fixture.tell(joined('a', at(1)));
    expect(fixture.file.stats.compactions).toBe(compactions);
    expect(disk.files.get(path)?.handles).toBe(1 + others);
    await fixture.file.close();
    expect(fixture.state.nodes).toEqual({ a: '127.0.0.1:1' });
  });
});
