/**
 * A snapshot file that is cut off at any byte only loses history. It causes no crash, invents no member, and can be
 * continued.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { formatLine } from '../../../src/snapshot/snapshot-line.ts';
import type { SnapshotRecord } from '../../../src/snapshot/snapshot-line.ts';
import { SnapshotReplay } from '../../../src/snapshot/snapshot-replay.ts';
import { replaySnapshot } from '../../support/results/replay-snapshot.ts';
import { MemoryDisk } from '../../support/snapshot/memory-disk.ts';
import {
  at,
  joined,
  openFixture,
  path,
  plain,
  replayOptions,
  text,
} from '../../support/snapshot/snapshot-fixture.ts';
import type { PlainState } from '../../support/snapshot/snapshot-fixture.ts';
import { cases } from '../../support/runner/cases.ts';
import { forgedNames, records, statesOf } from './histories.ts';

const histories = fc.array(records, { maxLength: 40, size: 'max' });
const shortHistories = fc.array(records, { maxLength: 12, size: 'max' }).map(asWritten);

describe('a snapshot file that is cut off at any byte', () => {
  it('gives the state of its complete lines, and at most that of its unfinished last line too', async () => {
    await fc.assert(
      fc.property(histories.map(asWritten), fc.boolean(), (history, rejoinAfterLeave) => {
        const states = statesOf(history, rejoinAfterLeave);
        const ends = endsOf(history);
        const file = fileOf(history);
        let whole = 0;
        for (let length = 0; length <= file.length; length += 1) {
          if (ends[whole + 1] === length) whole += 1;
          const options = { ...replayOptions, rejoinAfterLeave };
          const state = replaySnapshot(file.subarray(0, length), options);
          const read = state.lacksLineBreak ? whole + 1 : whole;
          expectBetween(plain(state), states[whole], states[read]);
          expect(state.wholeBytes).toBe(state.lacksLineBreak ? length : ends[whole]);
          expect(state.tornBytes).toBe(length - state.wholeBytes);
          expect(state.warnings.size).toBe(0);
        }
      }),
      { numRuns: cases(40) },
    );
  });

  it('is continued from exactly the state that was read', async () => {
    await fc.assert(
      fc.property(shortHistories, async (history) => {
        const file = fileOf(history);
        for (let length = 0; length <= file.length; length += 1) {
          const disk = new MemoryDisk();
          const fixture = await openFixture(disk);
          (disk.files.get(path) as { bytes: Buffer }).bytes = file.subarray(0, length);
          await fixture.open();
          for (const fact of joined('new one', at(1))) fixture.file.fact(fact);
          await fixture.file.close();
          const before = plain(replaySnapshot(file.subarray(0, length), replayOptions));
          expect(fixture.state).toEqual({
            nodes: { ...before.nodes, 'new one': '127.0.0.1:1' },
            clocks: before.clocks,
          });
        }
      }),
      { numRuns: cases(20) },
    );
  });
});

describe('a snapshot file', () => {
  it('gives the same state in whatever chunks it is read', async () => {
    await fc.assert(
      fc.property(histories, fc.array(fc.integer({ min: 1, max: 50 })), (history, sizes) => {
        const file = fileOf(history);
        const replay = new SnapshotReplay(replayOptions);
        let start = 0;
        for (const size of sizes) {
          replay.push(file.subarray(start, start + size));
          start += size;
        }
        replay.push(file.subarray(start));
        replay.end();
        expect(replay.state).toEqual(replaySnapshot(file, replayOptions));
      }),
      { numRuns: cases(200) },
    );
  });

  it('is read without a crash whatever it contains, and yields only members that a line names', async () => {
    const bytes = fc.uint8Array({ maxLength: 200 });
    const prefixes = fc.constantFrom(
      'alive: ',
      'not-alive: ',
      'clock: ',
      'leave',
      '\n',
      ' ',
      ':',
      '#',
    );
    const parts = fc.array(fc.oneof(bytes, prefixes.map(text.encode)), { maxLength: 60 });
    await fc.assert(
      fc.property(parts, (all) => {
        const file = Buffer.concat(all);
        const { nodes, wholeBytes, tornBytes } = replaySnapshot(file, replayOptions);
        expect(wholeBytes + tornBytes).toBe(file.length);
        const lines = text.decode(file).split('\n');
        for (const name of nodes.keys()) {
          expect(lines.some((line) => line.startsWith(`alive: ${name} `))).toBe(true);
        }
      }),
      { numRuns: cases(500) },
    );
  });

  it('cannot get a forged line through the name of a member', async () => {
    await fc.assert(
      fc.property(forgedNames, (name) => {
        const address = { ip: '127.0.0.1', port: 1 };
        expect(formatLine({ kind: 'alive', name, address })).toBeUndefined();
        expect(formatLine({ kind: 'not-alive', name })).toBeUndefined();
      }),
      { numRuns: cases(20) },
    );
  });
});

/** A node writes `not-alive` for members that its file lists. */
function asWritten(history: readonly SnapshotRecord[]): readonly SnapshotRecord[] {
  const states = statesOf(history, false);
  return history.filter(
    (record, index) =>
      record.kind !== 'not-alive' || Object.hasOwn(states[index]?.nodes ?? {}, record.name),
  );
}

/** The members are those after the line. A clock whose number was cut lies between the two states. */
function expectBetween(state: PlainState, before?: PlainState, after?: PlainState): void {
  expect(state.nodes).toEqual(after?.nodes);
  for (const [index, time] of state.clocks.entries()) {
    if (time === after?.clocks[index]) continue;
    expect(time).toBeGreaterThanOrEqual(before?.clocks[index] ?? NaN);
    expect(time).toBeLessThan(after?.clocks[index] ?? NaN);
  }
}

function fileOf(history: readonly SnapshotRecord[]): Buffer {
  return Buffer.concat(history.map((record) => text.encode(formatLine(record) ?? '')));
}

/** Where each line ends, the first before any. */
function endsOf(history: readonly SnapshotRecord[]): readonly number[] {
  const ends = [0];
  for (const record of history) {
    ends.push((ends.at(-1) ?? 0) + text.encode(formatLine(record) ?? '').length);
  }
  return ends;
}
