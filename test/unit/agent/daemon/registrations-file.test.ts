/** The file of registrations, and what is done with one that cannot be used. */
// @module-tag io

import {
  appendFileSync,
  chmodSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';

import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';

import {
  RegistrationsFile,
  registrationsFileBytesMax,
} from '../../../../src/agent/daemon/registrations-file.ts';
import { folderUntil } from '../../../support/machine/temporary-folder.ts';

/** A file without a generation, and so without a log of changes. */
const version1 =
  '{"format":"folkmoot-registrations","version":1,"savedAt":5,"services":[{"input":{"service":"web","id":"web","checks":[{"name":"ttl","ttlMs":9}]},"added":[],"reports":[{"check":"ttl","status":"passing","output":"","at":4}]}]}\n';
const { services } = JSON.parse(version1) as { services: [] };

const log = {
  debug: vi.fn<() => void>(),
  info: vi.fn<() => void>(),
  warn: vi.fn<() => void>(),
  error: vi.fn<() => void>(),
};
let folder = '';
let path = '';

beforeEach(() => {
  vi.clearAllMocks();
  folder = folderUntil(onTestFinished);
  path = join(folder, 'registrations');
});

const open = (at = path) => RegistrationsFile.open({ path: at, dataDirOrigin: '-data-dir' }, log);
const modeOf = (at: string) => statSync(at).mode & 0o777;

it('the registrations file is created with its folder, readable by the owner only, and returns the saved data', async () => {
  const deep = join(folder, 'a', 'b', 'registrations');
  await open(deep)?.save(services);
  expect([modeOf(join(deep, '..')), modeOf(deep)]).toEqual([0o700, 0o600]);
  expect(open(deep)?.take().services).toEqual(services);
});

it('the registrations file is read as an editor saves it, and closed to others again', () => {
  writeFileSync(
    path,
    `\uFEFF${JSON.stringify(JSON.parse(version1), null, 2).replaceAll('\n', '\r\n')}`,
  );
  chmodSync(path, 0o664);
  expect(open()?.take()).toEqual({ savedAt: 5, services });
  expect(modeOf(path)).toBe(0o600);
});

it.each([
  ['empty', '', 'it is empty'],
  ['cut off', version1.slice(0, 100), 'it is damaged'],
  ['not text', Buffer.from([0xc3, 0x28]), 'UTF-8'],
  ['of another program', '{"services":[]}', 'not a file of registrations'],
  ['of a later release', version1.replace('"version":1', '"version":2'), 'it has version 2'],
  ['wrong in one field', version1.replace('"passing"', '7'), 'wrong type'],
])('the registrations file is set aside with a message if it is %s', (_, content, reason) => {
  writeFileSync(path, content);
  expect(open()?.take().services).toEqual([]);
  const [aside = '', ...others] = readdirSync(folder);
  expect(others).toEqual([]);
  expect(readFileSync(join(folder, aside))).toEqual(Buffer.from(content));
  expect(log.error).toHaveBeenCalledExactlyOnceWith({}, expect.stringContaining(reason));
  expect(log.error).toHaveBeenCalledWith({}, expect.stringContaining(join(folder, aside)));
});

it('the registrations file is set aside unread if it is too large', () => {
  writeFileSync(path, '');
  truncateSync(path, registrationsFileBytesMax + 1);
  open();
  expect(readdirSync(folder)).toEqual([expect.stringMatching(/^registrations\.damaged-/)]);
});

it('the registrations file stops the start if the data folder cannot have it, but only warns beside a snapshot', () => {
  mkdirSync(path);
  expect(() => open()).toThrow(/^-data-dir: registrations cannot be kept in .*not a regular file/);
  expect(RegistrationsFile.open({ path, dataDirOrigin: undefined }, log)).toBeUndefined();
  expect(log.warn).toHaveBeenCalledWith({}, expect.stringContaining('Give -data-dir'));
});

describe('the log of changes', () => {
  const service = (id: number, output = '') => ({
    input: { service: 'web', id: `web-${id}`, checks: [{ name: 'ttl', ttlMs: 9 }] },
    added: [],
    reports: [{ check: 'ttl', status: 'passing' as const, output, at: 4 }],
  });
  const many = (count: number) => Array.from({ length: count }, (_, id) => service(id));
  const changes = () => `${path}.changes`;
  const restored = () => open()?.take().services;

  /** A file of 50 services, and a log in which the first has the note `one`, and then the second is removed. */
  async function withLog() {
    const file = open() as RegistrationsFile;
    const first = many(50);
    const second = first.with(0, service(0, 'one'));
    const third = second.toSpliced(1, 1);
    for (const state of [first, second, third]) await file.save(state);
    return { file, first, second, third };
  }

  it('makes a round of reports write at most three times their size, however many services there are', async () => {
    const file = open() as RegistrationsFile;
    let all = many(100);
    await file.save(all);
    const sizeOf = (at: string) => statSync(at, { throwIfNoEntry: false })?.size ?? 0;
    let written = 0;
    for (const id of all.keys()) {
      const before = sizeOf(changes());
      all = all.with(id, service(id, 'fine'));
      await file.save(all);
      written += sizeOf(changes()) > before ? sizeOf(changes()) - before : sizeOf(path);
    }
    expect(written).toBeLessThan(3 * JSON.stringify(all).length);
    expect(restored()).toEqual(all);
  });

  it('is private, and is gone after the last save', async () => {
    const { file, third } = await withLog();
    expect([restored(), modeOf(changes())]).toEqual([third, 0o600]);
    await file.save(third, { isLast: true });
    expect(readdirSync(folder)).toEqual(['registrations']);
    expect(JSON.parse(readFileSync(path, 'utf8'))).toMatchObject({ version: 1, services: third });
  });

  it('loses only the unconfirmed save, wherever a crash cuts it', async () => {
    const { first, second, third } = await withLog();
    const bytes = readFileSync(changes());
    const ends = [bytes.indexOf('\n'), bytes.length - 1];
    for (const end of [0, 1, ...ends.flatMap((at) => [at - 40, at - 1, at, at + 1])]) {
      writeFileSync(changes(), bytes.subarray(0, end));
      const saves = ends.filter((at) => at <= end).length;
      expect(restored()).toEqual([first, second, third][saves]);
    }
    expect(log.error).not.toHaveBeenCalled();
  });

  it('is ignored beside a file without a generation that was written since', async () => {
    await withLog();
    writeFileSync(path, version1);
    expect(restored()).toEqual(services);
  });

  it('is applied up to a damaged line, and copied with a message', async () => {
    const { third } = await withLog();
    appendFileSync(changes(), 'garbage\n');
    expect(restored()).toEqual(third);
    expect(log.error).toHaveBeenCalledWith({}, expect.stringContaining('is damaged in line 3'));
    expect(readdirSync(folder)).toContainEqual(expect.stringMatching(/damaged-\d+\.changes$/));
  });

  it.each(['registrations', 'registrations.changes'])(
    'loses nothing if %s is removed',
    async (name) => {
      const { file, third } = await withLog();
      rmSync(join(folder, name));
      await file.save([...third, service(50)]);
      expect(restored()).toEqual([...third, service(50)]);
    },
  );
});
