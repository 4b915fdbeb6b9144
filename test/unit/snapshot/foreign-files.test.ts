/** Snapshot files that an editor has saved, and files that are no snapshots. */

import { describe, expect, it } from 'vitest';
import type { Note } from '../../../src/core/output.ts';
import { openSnapshot } from '../../../src/snapshot/snapshot-file.ts';
import { MemoryDisk } from './memory-disk.ts';
import { path, plain, replayOptions } from './world.ts';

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
    ['with empty lines', `\n${clean.replaceAll('\n', '\n\n')}`],
  ])('%s is read whole', async (_, content) => {
    expect(await open(content)).toEqual({
      state: { nodes: { a: '127.0.0.1:1' }, clocks: [7, 8, 9] },
      warnings: [],
    });
  });

  it('without its last line break looks torn, and a warning says so', async () => {
    const { state, warnings } = await open(clean.trimEnd());
    expect(state?.clocks).toEqual([7, 8, 0]);
    expect(warnings).toMatchObject([{ tornBytes: 14 }]);
  });
});

describe('a file that is no snapshot', () => {
  it.each([
    ['JSON', '{\n  "node_name": "a"\n}\n'],
    ['one line of JSON', '["cg8StVXbQJ0gPvMd9o7yrg=="]'],
    ['a script', '#!/bin/sh\n# starts it\nexec server\n'],
    ['a text with one line that could be of a snapshot', `leave\n${'some words\n'.repeat(200)}`],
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
  ])('is not one that has only %s', async (_, content) => {
    expect((await open(content)).state).toEqual({ nodes: {}, clocks: [0, 0, 0] });
  });
});
