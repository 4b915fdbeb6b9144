/** However an editor has saved a file, it is either read like a clean one, or refused with the reason. */
// @module-tag long
// @module-tag io

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { afterAll, describe, expect, it } from 'vitest';

import { loadTagsFile } from '../../../../src/agent/daemon/tags-file.ts';
import { readConfigFiles } from '../../../../src/agent/config/config-files.ts';
import { parseTls } from '../../../../src/registry/options/tls-input.ts';
import { jsonDepthMax, parseJson } from '../../../../src/system/files/parse-json.ts';
import { loadTextFile, readTextFile } from '../../../../src/system/files/read-text.ts';
import { loadKeyringFile, saveKeyringFile } from '../../../../src/workers/storage/keyring-file.ts';
import { folderUntil } from '../../../support/machine/temporary-folder.ts';

const folder = folderUntil(afterAll);
const path = join(folder, 'saved.json');

const utf16 = (text: string): Buffer => Buffer.from(`\uFEFF${text}`, 'utf16le');
const withLineEnds = (text: string): string => text.replaceAll('\n', '\r\n');

/** How the text of a file comes to be on the disk. */
const saved: readonly (readonly [string, (text: string) => string | Buffer])[] = [
  ['with a byte-order mark', (text) => `\uFEFF${text}`],
  ['as UTF-16', utf16],
  ['as UTF-16 of the other order', (text) => utf16(text).swap16()],
  ['with the line ends of Windows, and a mark', (text) => `\uFEFF${withLineEnds(text)}`],
  ['with comments', (text) => `// who: web\n${text.replace('\n', ' /* "x": 1 */\n')}\n// end\n`],
  // What web pages, Word and a Mac's keyboard put for a space.
  ['with no-break spaces', (text) => text.replaceAll(/ {2}(?=")/g, '\u00A0\u2003')],
  ['with a comma after the last item', (text) => text.replace(/(?=\n[\]}]$)/, ',')],
];

describe.each(saved)('a file that was saved %s', (_, save) => {
  const put = (text: string): void => writeFileSync(path, save(text));

  it('is read as a configuration', async () => {
    put('{\n  "node_name": "wéb // 1",\n  "tags": { "role": "a,}" }\n}');
    const [{ config } = { config: {} }] = await readConfigFiles([path]);
    expect(config).toEqual({ nodeName: 'wéb // 1', tags: new Map([['role', 'a,}']]) });
  });

  it('is read as a keyring', () => {
    put('[\n  "AAECAwQFBgcICQoLDA0ODw==\\n"\n]');
    expect(loadKeyringFile(path)).toEqual([Uint8Array.from({ length: 16 }, (__, at) => at)]);
  });

  it('is read as tags', () => {
    put('{\n  "role": "wéb"\n}');
    expect(loadTagsFile(path)).toEqual(new Map([['role', 'wéb']]));
  });
});

it.each([
  ['Latin-1', (text: string) => Buffer.from(text, 'latin1')],
  ['UTF-16 without a mark', (text: string) => utf16(text).subarray(2)],
  ['UTF-16 that is cut off', (text: string) => utf16(text).subarray(0, -1)],
])('a file that was saved as %s is refused for its encoding', async (_, save) => {
  writeFileSync(path, save('{\n  "tags": { "town": "Köln" }\n}'));
  await expect(readConfigFiles([path])).rejects.toThrow('it is not saved as UTF-8');
  expect(() => loadKeyringFile(path)).toThrow('it is not saved as UTF-8');
  expect(() => loadTagsFile(path)).toThrow('it is not saved as UTF-8');
});

describe('a file that exceeds the size limit', () => {
  it('is not read, and the error gives its size', () => {
    writeFileSync(path, 'wéb');
    expect(readTextFile(path, 4)).toBe('wéb');
    expect(() => readTextFile(path, 3)).toThrow('it has 4 bytes, at most 3 are read');
  });
});

describe('the message for a syntax error in JSON', () => {
  it.each([
    ['', 'it is empty'],
    ['{\n"a": secret}', /^Unexpected token 's' in line 2$/],
    [`{\n"a": 1,\n"b": secret, "c": "${'x'.repeat(50)}"}`, /^Unexpected token 's' in line 3$/],
    ['{\n"a": 1\n"b": 2}', /^Expected ',' or '}' after property value in line 3$/],
    ['{\n"a": 1}\nsecret', /^Unexpected non-whitespace character after JSON in line 3$/],
  ])('of %j names the line, and quotes nothing', (text, reason) => {
    expect(() => parseJson(text)).toThrow(reason);
  });
});

it('a pipe or a device is not read beyond the limit, although its size is 0', async () => {
  await expect(readConfigFiles(['/dev/zero'])).rejects.toThrow('more than the 1048576 bytes');
});

it('a folder is refused as such', () => {
  expect(() => loadKeyringFile(folder)).toThrow('it is a directory, not a file');
});

describe('a named pipe', () => {
  const pipe = join(folder, 'pipe');
  execFileSync('mkfifo', [pipe]);

  it('is read to its end, although its writer pauses', async () => {
    const script = 'echo; exec > "$0"; printf one; sleep 0.05; printf two';
    await once(spawn('sh', ['-c', script, pipe]).stdout, 'data');
    expect(await loadTextFile(pipe, 100)).toBe('onetwo');
  });

  it('can be read without blocking the thread, here the very thread that writes to it', async () => {
    const [text] = await Promise.all([loadTextFile(pipe, 100), writeFile(pipe, 'one')]);
    expect(text).toBe('one');
  });

  it('is refused as a file that Folkmoot also writes', () => {
    expect(() => loadTagsFile(pipe)).toThrow('it is a pipe or a device, not a file');
  });
});

describe('nesting in JSON', () => {
  const nested = (depth: number): string => '['.repeat(depth) + ']'.repeat(depth);

  it('is refused beyond the limit, also behind a comment', async () => {
    expect(JSON.stringify(parseJson(nested(jsonDepthMax)))).toBe(nested(jsonDepthMax));
    expect(() => parseJson(nested(jsonDepthMax + 1))).toThrow('nested more than 64 deep in line 1');
    writeFileSync(path, `// 19" rack []\n{ "node_name": ${nested(100_000)} }`);
    await expect(readConfigFiles([path])).rejects.toThrow('nested more than 64 deep in line 2');
  });

  it('does not count brackets in strings, comments and notes', () => {
    const many = '['.repeat(100);
    const text = `/* ${many} */ ["\\"${many}"] ${many}`;
    expect(parseJson(text, { mayHaveMore: true })).toEqual([`"${many}`]);
  });
});

it('configuration files are refused if they are too large together', async () => {
  writeFileSync(path, JSON.stringify({ node_name: 'x'.repeat(1_000_000) }));
  const paths = Array.from({ length: 34 }, () => path);
  await expect(readConfigFiles(paths)).rejects.toThrow('have more than 33554432 bytes');
});

it("saving a file leaves the user's PATH.new alone", async () => {
  writeFileSync(`${path}.new`, 'the next keys');
  await saveKeyringFile(path, [new Uint8Array(16)]);
  expect(readTextFile(`${path}.new`, 100)).toBe('the next keys');
});

it('comments are not looked for in a very large text, because that takes too much memory', () => {
  const text = (length: number): string => `// a note\n"${'x'.repeat(length)}"`;
  expect(parseJson(text(10))).toHaveLength(10);
  expect(() => parseJson(text(5_000_000))).toThrow("Unexpected token '/' in line 1");
});

it('a certificate file that is not PEM is refused as such', () => {
  const der = Uint8Array.of(0x30, 0x82, 0x01, 0x0a);
  expect(() => parseTls('tls', { ca: der })).toThrow('The file must be in PEM');
});
