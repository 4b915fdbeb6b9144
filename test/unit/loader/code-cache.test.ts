import {
  chmodSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { commandCacheFolder, embeddedCacheFolder } from '../../../src/loader/cache-folder.ts';
import { CachedCode } from '../../../src/loader/code-cache.ts';

const compiled = Buffer.from('compiled');
let folder = '';
let file = '';

const cached = (source = 'a = 1', script = '/one/a.cjs') =>
  new CachedCode(folder, script, Buffer.from(source));
const becomeAnotherUser = () => vi.spyOn(process, 'geteuid').mockReturnValue(54_321);

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'folkmoot-code-'));
  file = join(folder, 'a.cjs.v8');
  cached().write(() => compiled);
});

afterEach(() => {
  vi.restoreAllMocks();
  rmSync(folder, { recursive: true });
});

it('gives code back only for the same source at the same path', () => {
  expect(cached().read()).toEqual(compiled);
  expect(cached('a = 2').read()).toBeUndefined();
  expect(cached('a = 1', '/two/a.cjs').read()).toBeUndefined();
});

it.each(
  Object.entries({
    'is empty': () => truncateSync(file, 0),
    'is cut short': () => truncateSync(file, 8),
    'has a wrong byte': () => writeFileSync(file, readFileSync(file).fill(0, 6, 7)),
    'others can write': () => chmodSync(file, 0o620),
    'belongs to another user': becomeAnotherUser,
    'is a link': () => {
      renameSync(file, `${file}.moved`);
      symlinkSync(`${file}.moved`, file);
    },
  }),
)('ignores a file that %s', (_, spoil) => {
  spoil();
  expect(cached().read()).toBeUndefined();
});

it('keeps the old file, and no other, when writing fails', () => {
  cached().write(() => {
    throw new Error('no space left');
  });
  expect(cached().read()).toEqual(compiled);
  expect(readdirSync(folder)).toEqual(['a.cjs.v8']);
});

it('chooses the folder by the usual variables, and for a library only by that of Node.js', () => {
  const own = join(folder, 'folkmoot');
  expect(commandCacheFolder({ HOME: folder, XDG_CACHE_HOME: '' })).toBe(
    join(folder, '.cache/folkmoot'),
  );
  expect(commandCacheFolder({ HOME: '/', XDG_CACHE_HOME: folder })).toBe(own);
  expect(commandCacheFolder({ XDG_CACHE_HOME: '/', NODE_COMPILE_CACHE: folder })).toBe(own);
  expect(embeddedCacheFolder({ NODE_COMPILE_CACHE: folder })).toBe(own);
  expect(embeddedCacheFolder({ HOME: folder, XDG_CACHE_HOME: folder })).toBeUndefined();
});

it('has no folder if the cache is turned off, or the home is not this user’s', () => {
  expect(commandCacheFolder({ HOME: folder, NODE_DISABLE_COMPILE_CACHE: '1' })).toBeUndefined();
  for (const HOME of [undefined, '.', join(folder, 'missing')])
    expect(commandCacheFolder({ HOME })).toBeUndefined();
  becomeAnotherUser();
  expect(commandCacheFolder({ HOME: folder })).toBeUndefined();
});
