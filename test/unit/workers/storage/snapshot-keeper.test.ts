import { describe, expect, it, vi } from 'vitest';

import type { Checkpoint } from '../../../../src/core/options.ts';
import type { Note } from '../../../../src/core/output.ts';
import { evolve } from '../../../../src/model/members/evolve.ts';
import type { Members } from '../../../../src/model/members/evolve.ts';
import type { Fact } from '../../../../src/model/members/fact.ts';
import { recoveryIntervalMs } from '../../../../src/snapshot/snapshot-file.ts';
import {
  SnapshotKeeper,
  snapshotTimeoutMs,
} from '../../../../src/workers/storage/snapshot-keeper.ts';
import type { SnapshotKeeperOptions } from '../../../../src/workers/storage/snapshot-keeper.ts';
import { rejection } from '../../node/fake-runtime.ts';
import { MemoryDisk } from '../../../support/snapshot/memory-disk.ts';
import { at, joined, path, quiet, replayed } from '../../../support/snapshot/snapshot-fixture.ts';

const remembered = [
  'alive: self 127.0.0.1:1',
  'alive: b 127.0.0.1:2',
  'alive: c 127.0.0.1:3',
  'clock: 70',
  'event-clock: 80',
  'query-clock: 90',
  '',
].join('\n');

describe('the snapshot of an engine', () => {
  it('starts the clocks one ahead of the stored times', async () => {
    const { keeper } = keep(new MemoryDisk({ [path]: remembered }));
    expect(await keeper.open()).toEqual({ memberTime: 71, eventTime: 81, queryTime: 91 });
    await keeper.close();
  });

  it('starts the clocks at 1 if nothing is stored', async () => {
    const { keeper } = keep(new MemoryDisk());
    expect(await keeper.open()).toEqual({ memberTime: 1, eventTime: 1, queryTime: 1 });
    await keeper.close();
  });

  it('writes the last seen times, which are one less than the clocks', async () => {
    const disk = new MemoryDisk();
    const { keeper, engine } = keep(disk);
    await keeper.open();
    engine.clocks = { memberTime: 8, eventTime: 9, queryTime: 10 };
    await keeper.close();
    expect(replayed(disk.bytes(path)).clocks).toEqual([7, 8, 9]);
  });

  it('lists the members to rejoin: the live ones, then the failed ones', async () => {
    const failed = 'not-alive: c\n# failed: c 127.0.0.1:3\n';
    const { keeper } = keep(new MemoryDisk({ [path]: remembered + failed }));
    await keeper.open();
    expect(keeper.remembered()).toEqual([
      { name: 'b', ...at(2) },
      { name: 'c', ...at(3) },
    ]);
    await keeper.close();
  });

  it('lists nobody to rejoin after a leave, unless that is configured', async () => {
    for (const rejoinAfterLeave of [false, true]) {
      const disk = new MemoryDisk({ [path]: `${remembered}# failed: d 127.0.0.1:4\nleave\n` });
      const { keeper } = keep(disk, { rejoinAfterLeave });
      await keeper.open();
      expect(keeper.remembered()).toHaveLength(rejoinAfterLeave ? 3 : 0);
      await keeper.close();
    }
  });

  it('keeps its log messages until there is a listener', async () => {
    const { keeper, notes } = keep(new MemoryDisk({ [path]: `${remembered}nonsense\n` }));
    await keeper.open();
    expect(notes).toEqual([]);
    keeper.begin();
    expect(notes).toMatchObject([{ level: 'warn', fields: { unrecognised: 1 } }]);
    await keeper.close();
  });
});

describe('a snapshot file that cannot be opened', () => {
  it('keeps a node from starting', async () => {
    const disk = new MemoryDisk();
    disk.open = () => Promise.reject(new Error('EROFS'));
    const { keeper } = keep(disk);
    const { code, details } = await rejection(keeper.open());
    expect({ code, details }).toEqual({
      code: 'ERR_OPTION',
      details: { option: 'snapshot.path', value: path },
    });
  });

  it('does not stop a running node, and is brought up to date once it can be opened', async () => {
    const disk = new MemoryDisk({ [path]: remembered });
    const open = disk.open.bind(disk);
    disk.open = () => Promise.reject(new Error('EIO'));
    const resume = checkpointOf([...joined('self', at(1)), ...joined('b', at(2))]);
    const { keeper, notes, engine, fixture } = keep(disk, { resume });
    expect(await keeper.open()).toBeUndefined();
    keeper.begin();
    expect(notes).toMatchObject([{ level: 'warn', fields: { path } }]);
    expect(keeper.stats).toMatchObject({ errors: 1, isBehind: true });
    expect(keeper.deadline).toBe(fixture.now + recoveryIntervalMs);
    // What happens meanwhile is in the engine.
    engine.checkpoint = checkpointOf([...joined('self', at(1)), ...joined('new', at(5))]);
    disk.open = open;
    fixture.now += recoveryIntervalMs;
    keeper.expire(fixture.now);
    await vi.waitFor(() => expect(keeper.stats).toMatchObject({ errors: 1, isBehind: false }));
    keeper.expire(fixture.now);
    await keeper.close();
    expect(Object.keys(replayed(disk.bytes(path)).nodes)).toContain('new');
  });

  it('records a leave that it missed', async () => {
    const disk = new MemoryDisk({ [path]: remembered });
    disk.hold();
    const open = disk.open.bind(disk);
    const { promise: gate, resolve: answer } = Promise.withResolvers<void>();
    disk.open = async (...args) => {
      await gate;
      return open(...args);
    };
    const { keeper } = keep(disk, { resume: checkpointOf(joined('self', at(1))) });
    const opened = keeper.open();
    keeper.leave();
    disk.letGo();
    answer();
    await opened;
    await keeper.close();
    expect(replayed(disk.bytes(path)).nodes).toEqual({});
  });
});

describe('a disk that does not answer', () => {
  it('delays neither the close nor another engine for longer than its timeout', async () => {
    const disk = new MemoryDisk();
    const { keeper } = keep(disk);
    await keeper.open();
    for (const fact of joined('b', at(2))) keeper.fact(fact);
    disk.hold();
    expect(await msOf(() => keeper.close())).toBeLessThan(2 * snapshotTimeoutMs);
    const resume = checkpointOf(joined('self', at(1)));
    disk.open = () => new Promise(() => undefined);
    const next = keep(disk, { resume }).keeper;
    expect(await msOf(() => next.open())).toBeLessThan(2 * snapshotTimeoutMs);
    expect(await msOf(() => next.close())).toBeLessThan(2 * snapshotTimeoutMs);
    disk.letGo();
  });

  it('that answers after the close gets its file closed', async () => {
    const disk = new MemoryDisk();
    const open = disk.open.bind(disk);
    const closed = vi.fn<() => Promise<void>>(() => Promise.resolve());
    const { promise: gate, resolve: answer } = Promise.withResolvers<void>();
    disk.open = async (...args) => {
      await gate;
      return Object.assign(await open(...args), { close: closed });
    };
    const { keeper } = keep(disk);
    const opened = keeper.open();
    await keeper.close();
    answer();
    expect(await opened).toBeUndefined();
    await quiet();
    expect(closed).toHaveBeenCalledOnce();
  });
});

function keep(disk: MemoryDisk, changes: Partial<SnapshotKeeperOptions> = {}) {
  const notes: Note[] = [];
  const fixture = { now: 1_000_000 };
  const engine: { clocks: SnapshotKeeperClocks; checkpoint: Checkpoint | undefined } = {
    clocks: { memberTime: 1, eventTime: 1, queryTime: 1 },
    checkpoint: undefined,
  };
  const keeper = new SnapshotKeeper({
    path,
    rejoinAfterLeave: false,
    flushIntervalMs: 500,
    self: 'self',
    nodesMax: 1_000,
    resume: undefined,
    now: () => fixture.now,
    clocks: () => engine.clocks,
    checkpoint: () => engine.checkpoint,
    note: (note) => notes.push(note),
    disk,
    ...changes,
  });
  return { keeper, notes, fixture, engine };
}

type SnapshotKeeperClocks = ReturnType<SnapshotKeeperOptions['clocks']>;

/** What an engine knows after these facts. */
function checkpointOf(facts: readonly Fact[]): Checkpoint {
  const members: Members = new Map();
  for (const fact of facts) evolve(members, fact);
  return { members: [...members.values()], memberTime: 1, eventTime: 1, queryTime: 1 };
}

/** How much virtual time the attempt takes. */
async function msOf(attempt: () => Promise<unknown>): Promise<number> {
  vi.useFakeTimers();
  try {
    const begun = Date.now();
    const ended = attempt().then(() => Date.now());
    await vi.advanceTimersByTimeAsync(10 * snapshotTimeoutMs);
    return (await ended) - begun;
  } finally {
    vi.useRealTimers();
  }
}
