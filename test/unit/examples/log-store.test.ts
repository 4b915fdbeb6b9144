/** The store of the log example returns what was written: a prefix of each origin's records, without duplicates. */
// @module-tag io

import { appendFileSync, readFileSync, truncateSync } from 'node:fs';
import { join } from 'node:path';

import * as fc from 'fast-check';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';

import { lineOf, parseRecords } from '../../../examples/distributed-log/record.ts';
import type { LogRecord } from '../../../examples/distributed-log/record.ts';
import { Store } from '../../../examples/distributed-log/store.ts';
import { folderUntil, makeFolder } from '../../support/machine/temporary-folder.ts';

let directory = '';
beforeEach(() => {
  directory = folderUntil(onTestFinished);
});

const other = 'log-9.0123456789ab';

describe('a store', () => {
  it('numbers its own records and gives them back from any offset', () => {
    const store = new Store(directory, 'log-1');
    for (const sequence of [0, 1, 2]) {
      const place = store.append({ producer: 'p', sequence, body: `b${sequence}` });
      expect(place).toEqual({ origin: store.origin, offset: sequence });
    }
    expect(bodies(store.read(store.origin, 1))).toEqual(['b1', 'b2']);
    expect(store.read(store.origin, 3).length).toBe(0);
    expect(store.read('unknown.0123456789ab', 0).length).toBe(0);
  });

  it('returns pages within the byte limit, but always at least one record', () => {
    const store = new Store(directory, 'log-1');
    for (const sequence of [0, 1, 2, 3]) store.append({ producer: 'p', sequence, body: 'é€\n' });
    const line = store.read(store.origin, 0, 1).length;
    expect(bodies(store.read(store.origin, 0, 1))).toHaveLength(1);
    expect(bodies(store.read(store.origin, 1, 2 * line))).toEqual(['é€\n', 'é€\n']);
    expect(bodies(store.read(store.origin, 0, 100 * line))).toHaveLength(4);
  });

  it('recognises a record that is sent again, wherever it was taken first', () => {
    const store = new Store(directory, 'log-1');
    const first = store.append({ producer: 'p', sequence: 0, body: 'x' });
    expect(store.append({ producer: 'p', sequence: 0, body: 'x' })).toEqual(first);
    store.take([{ origin: other, offset: 0, producer: 'p', sequence: 1, body: 'y' }]);
    const again = store.append({ producer: 'p', sequence: 1, body: 'y' });
    expect(again).toEqual({ origin: other, offset: 0 });
    expect(store.offsets).toEqual(
      new Map([
        [store.origin, 1],
        [other, 1],
      ]),
    );
  });

  it('refuses a late record that would break the order of its producer', () => {
    const store = new Store(directory, 'log-1');
    store.append({ producer: 'p', sequence: 8, body: 'x' });
    expect(store.append({ producer: 'p', sequence: 7, body: 'late' })).toBeUndefined();
    expect(store.append({ producer: 'q', sequence: 7, body: 'another' })).toBeDefined();
  });

  it('accepts records of another origin only if they continue its copy without a gap', () => {
    const store = new Store(directory, 'log-1');
    expect(store.take(records(2, 4))).toBe(0);
    expect(store.take(records(0, 3))).toBe(3);
    expect(store.take(records(0, 5))).toBe(2);
    expect(store.take(records(1, 5))).toBe(0);
    expect(store.offsets.get(other)).toBe(5);
    expect(parseRecords(store.read(other, 0).toString())).toEqual(records(0, 5));
  });

  it('accepts no records of its own origin from others', () => {
    const store = new Store(directory, 'log-1');
    const forged = { ...record(0), origin: store.origin };
    expect(store.take([forged])).toBe(0);
  });

  it('begins a new origin at each start, and keeps the records of the old one', () => {
    const first = new Store(directory, 'log-1');
    first.append({ producer: 'p', sequence: 0, body: 'x' });
    const second = new Store(directory, 'log-1');
    expect(second.origin).not.toBe(first.origin);
    expect(second.has({ origin: first.origin, offset: 0 })).toBe(true);
    expect(second.append({ producer: 'p', sequence: 1, body: 'y' })?.offset).toBe(0);
    expect(second.append({ producer: 'p', sequence: 0, body: 'x' })?.origin).toBe(first.origin);
  });

  it('truncates a record that a kill has torn, at any byte, and continues from there', () => {
    const whole = records(0, 3).map(lineOf).join('');
    const path = join(directory, `${other}.log`);
    for (let bytes = 0; bytes <= Buffer.byteLength(whole); bytes += 1) {
      appendFileSync(path, whole);
      truncateSync(path, bytes);
      const store = new Store(directory, 'log-1');
      const kept = store.offsets.get(other) ?? 0;
      expect(parseRecords(readFileSync(path, 'utf8'))).toEqual(records(0, kept));
      expect(store.take(records(0, 3))).toBe(3 - kept);
      expect(readFileSync(path, 'utf8')).toBe(whole);
      truncateSync(path, 0);
    }
  });

  it('ignores all records after a damaged line', () => {
    const path = join(directory, `${other}.log`);
    const [one = '', two = '', three = ''] = records(0, 3).map(lineOf);
    appendFileSync(path, one + two.replace('{', '#') + three);
    expect(new Store(directory, 'log-1').offsets.get(other)).toBe(1);
    expect(readFileSync(path, 'utf8')).toBe(one);
  });

  it('gives each record once, the same place on all servers, whatever the order of arrival', () => {
    const copy = (origin: string, offset: number, sequence: number): LogRecord => ({
      origin,
      offset,
      producer: 'p',
      sequence,
      body: `b${sequence}`,
    });
    const a = 'a.000000000000';
    const b = 'b.000000000000';
    const scenarios = [
      [copy(b, 0, 7), copy(a, 0, 6), copy(a, 1, 7), copy(b, 1, 8)],
      [copy(a, 0, 6), copy(a, 1, 7), copy(b, 0, 7), copy(b, 1, 8)],
    ];
    const seen = scenarios.map((scenario, index) => {
      const store = new Store(join(directory, String(index)), 'log-1');
      for (const one of scenario) store.take([one]);
      expect(store.doubles).toBe(1);
      expect(store.records).toBe(3);
      return [...store.all()].flat().sort((x, y) => x.sequence - y.sequence);
    });
    expect(seen[0]).toEqual(seen[1]);
    expect(seen[0]?.map(({ sequence }) => sequence)).toEqual([6, 7, 8]);
  });

  it('refuses names and origins that are not valid file names', () => {
    expect(() => new Store(directory, '../up')).toThrow('digits and hyphens');
    const store = new Store(directory, 'log-1');
    const line = lineOf({ ...record(0), origin: '../up.0123456789ab' });
    expect(() => store.take(parseRecords(line))).toThrow('not a record');
  });

  it('wakes its waiters when a record is stored', async () => {
    const store = new Store(directory, 'log-1');
    const rung = store.stored.until(() => store.records === 1, 5_000);
    store.append({ producer: 'p', sequence: 0, body: '' });
    await expect(rung).resolves.toBe(true);
    await expect(store.stored.until(() => false, 0)).resolves.toBe(false);
  });
});

describe('replication, in any order of pages, repeated and from anybody', () => {
  it('always holds a prefix of the log, and all records in the end', async () => {
    const page = fc.record({ from: fc.nat(20), to: fc.nat(20), reopen: fc.boolean() });
    await fc.assert(
      fc.property(fc.array(page, { maxLength: 30 }), (pages) => {
        const home = makeFolder(directory);
        let store = new Store(home, 'log-1');
        let length = 0;
        for (const { from, to, reopen } of pages) {
          store.take(records(from, to));
          if (from <= length) length = Math.max(length, to);
          if (reopen) store = new Store(home, 'log-1');
          expect(store.offsets.get(other) ?? 0).toBe(length);
        }
        store.take(records(0, 21));
        expect([...store.all()].flat()).toEqual(records(0, 21));
      }),
      { numRuns: 30 },
    );
  });
});

function record(offset: number): LogRecord {
  return { origin: other, offset, producer: 'p', sequence: offset, body: `b${offset} "é"\n` };
}

function records(from: number, to: number): readonly LogRecord[] {
  return Array.from({ length: Math.max(0, to - from) }, (_, index) => record(from + index));
}

function bodies(lines: Buffer): readonly string[] {
  return parseRecords(lines.toString()).map(({ body }) => body);
}
