/** The tags file has the same format as that of a Go agent. */
// @module-tag io

import { chmod, mkdir, readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';

import {
  loadTagsFile,
  saveTagsFile,
  tagsFileBytesMax,
} from '../../../../src/agent/daemon/tags-file.ts';
import { folderUntil } from '../../../support/machine/temporary-folder.ts';

let folder = '';
let path = '';

beforeEach(() => {
  folder = folderUntil(onTestFinished);
  path = join(folder, 'tags.json');
});

describe('a tags file', () => {
  it('that does not exist yet is no error', () => {
    expect(loadTagsFile(path)).toBeUndefined();
  });

  // Go: TestAgentTagsFile
  it('is written in Go’s format, readable only by its owner, and is read back unchanged', async () => {
    const tags = new Map([
      ['role', 'web'],
      ['dc', 'east'],
      ['__proto__', 'x'],
    ]);
    await saveTagsFile(path, tags);
    expect(loadTagsFile(path)).toEqual(tags);
    expect(await readFile(path, 'utf8')).toBe(
      '{\n  "__proto__": "x",\n  "dc": "east",\n  "role": "web"\n}',
    );
    expect((await stat(path)).mode & 0o777).toBe(0o600);
  });

  it('keeps the permissions that it has', async () => {
    await writeFile(path, '{}');
    await chmod(path, 0o644);
    await saveTagsFile(path, new Map([['a', 'b']]));
    expect((await stat(path)).mode & 0o777).toBe(0o644);
  });

  it('never has the registry’s tag, which is valid for only one run of a node', async () => {
    await saveTagsFile(
      path,
      new Map([
        ['rg', '1:abc'],
        ['a', 'b'],
      ]),
    );
    expect(await readFile(path, 'utf8')).toBe('{\n  "a": "b"\n}');
    await writeFile(path, '{"rg": "1:abc", "a": "b"}');
    expect(loadTagsFile(path)).toEqual(new Map([['a', 'b']]));
  });

  it.each([
    ['[]', /it is not a JSON object of strings/],
    ['{', /it is not valid JSON \(Expected property name or '}' in line 1\)/],
    ['{"a": 1}', /the tag a is not a string/],
    [' '.repeat(tagsFileBytesMax + 1), /bytes, at most \d+ are read/],
  ])('that does not hold tags is refused', async (text, reason) => {
    await writeFile(path, text);
    expect(() => loadTagsFile(path)).toThrow(reason);
    expect(() => loadTagsFile(path)).toThrow(path);
  });

  it('that cannot be read or written says so', async () => {
    await mkdir(path);
    expect(() => loadTagsFile(path)).toThrow(/it cannot be read/);
    await expect(saveTagsFile(join(folder, 'none', 'tags.json'), new Map())).rejects.toThrow(
      /it cannot be written .*The folder has to be writable/,
    );
  });
});
