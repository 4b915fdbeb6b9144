/** Small distributed programs, each with one typical bug and a right twin. They measure how well `schedules` draws. */

import assert from 'node:assert/strict';
import { connect, createServer } from 'node:net';

import type { FolkmootNode } from '../../../src/index.ts';
import type { ScheduleConstraints } from '../../../src/testing/fast-check.ts';
import { startCluster } from '../../../src/testing/index.ts';
import type { Schedule, ServerCode, TestCluster } from '../../../src/testing/index.ts';

export interface PlantedBug {
  readonly name: string;
  readonly constraints: ScheduleConstraints;
  /** Rejects with an `AssertionError` if the program has broken its guarantee. */
  check(schedule: Schedule, hasBug: boolean): Promise<void>;
}

/** Whether a run breaks the program's guarantee. Any other error says nothing about the bug, and is passed on. */
export function fails(program: PlantedBug, schedule: Schedule, hasBug: boolean): Promise<boolean> {
  return program.check(schedule, hasBug).then(
    () => false,
    (error: unknown) => error instanceof assert.AssertionError || Promise.reject(error),
  );
}

const port = 7_000;
const sleep = (ms: number): Promise<void> => new Promise((resolve) => void setTimeout(resolve, ms));

/** Answers one JSON message on each connection. */
function serve(answer: (message: never) => unknown): void {
  createServer((socket) => {
    socket.on('error', () => undefined);
    socket.once('data', (data) => {
      const answered = Promise.resolve(answer(JSON.parse(String(data)) as never));
      void answered.then((value) => socket.end(JSON.stringify(value ?? true)));
    });
  }).listen(port);
}

/** Resolves to the answer, or to `undefined` if none comes in time. */
function ask<Answer = true>(host: string, message: object, withinMs = 2_000) {
  return new Promise<Answer | undefined>((resolve) => {
    const socket = connect(port, host);
    const timer = setTimeout(() => socket.destroy(), withinMs);
    socket.on('error', () => undefined);
    socket.on('data', (data) => {
      resolve(JSON.parse(String(data)));
      socket.destroy();
    });
    socket.on('close', () => {
      clearTimeout(timer);
      resolve(undefined);
    });
    socket.write(JSON.stringify(message));
  });
}

function tellPeers(node: FolkmootNode, message: object, withinMs?: number): void {
  for (const { name, status } of node.members.values()) {
    if (name !== node.name && status === 'alive') void ask(name, message, withinMs);
  }
}

async function played<App>(schedule: Schedule, code: ServerCode<App>): Promise<TestCluster<App>> {
  const cluster = await startCluster(schedule, code);
  await cluster.play(schedule);
  await cluster.settle();
  return cluster;
}

function assertSorted(numbers: readonly number[], message: string): void {
  assert.ok(
    numbers.every((number, at) => at === 0 || number >= numbers[at - 1]!),
    message,
  );
}

const unnoticedRestart: PlantedBug = {
  name: 'misses a restart that nobody noticed',
  constraints: { nodes: 3 },
  async check(schedule, hasBug) {
    const { apps } = await played(schedule, (node) => {
      const keys = new Map<string, string>([[node.name, crypto.randomUUID()]]);
      const own = { name: node.name, key: keys.get(node.name)! };
      serve(({ name, key }: typeof own) => keys.set(name, key) && own);
      node.follow(async ({ name }, signal) => {
        for (; !signal.aborted; await sleep(1_000)) {
          const answer = await ask<typeof own>(name, own);
          if (answer === undefined) continue;
          // The bug: it waits for the peer to bring its key, which a peer does only after a join.
          if (!hasBug) keys.set(name, answer.key);
          return;
        }
      });
      return keys;
    });
    for (const [name, keys] of apps) {
      for (const peer of apps.keys()) assert.ok(keys.has(peer), `${name} has no key of ${peer}`);
    }
  },
};

const counterReset: PlantedBug = {
  name: 'a counter resets at a restart',
  constraints: { nodes: 3, waitSecondsMax: 10 },
  async check(schedule, hasBug) {
    const { apps } = await played(schedule, (node) => {
      // The bug: the version begins at 0 in each process, so the peers take the new reports for old ones.
      let own = { name: node.name, version: hasBug ? 0 : Date.now(), at: 0 };
      const reports = new Map([[node.name, own]]);
      serve((report: typeof own) => {
        if (report.version > (reports.get(report.name)?.version ?? -1))
          reports.set(report.name, report);
      });
      setInterval(() => {
        own = { ...own, version: own.version + 1, at: Date.now() };
        reports.set(node.name, own);
        tellPeers(node, own);
      }, 2_000);
      return reports;
    });
    for (const [name, reports] of apps) {
      for (const [peer, its] of apps) {
        const lagMs = its.get(peer)!.at - (reports.get(peer)?.at ?? 0);
        assert.ok(lagMs <= 4_000, `${name} has a stale report of ${peer}`);
      }
    }
  },
};

const lateWrite: PlantedBug = {
  name: 'a late write overwrites a newer one',
  constraints: { nodes: ['sensor', 'store-1', 'store-2'], waitSecondsMax: 10 },
  async check(schedule, hasBug) {
    const disks = new Map(['store-1', 'store-2'].map((name) => [name, [] as number[]]));
    await played(schedule, (node) => {
      const disk = disks.get(node.name);
      if (disk === undefined) setInterval(() => tellPeers(node, { at: Date.now() }, 3_000), 1_000);
      // The bug: a store takes each reading for the newest.
      else serve(({ at }: { at: number }) => (hasBug || at > (disk.at(-1) ?? 0)) && disk.push(at));
    });
    for (const disk of disks.values()) assertSorted(disk, 'a store went back to an older reading');
  },
};

const noResync: PlantedBug = {
  name: 'no resync after a false failure',
  constraints: { nodes: ['primary', 'cache-1', 'cache-2'], waitSecondsMax: 10 },
  async check(schedule, hasBug) {
    const disk: number[] = [];
    const primary = (node: FolkmootNode): undefined => {
      setInterval(() => disk.push(disk.length), 1_000);
      const met = new Set<string>();
      node.follow(async ({ name }, signal) => {
        // The bug: it takes a cache that returns for a restarted one, which would ask for everything by itself.
        let from = hasBug && met.has(name) ? disk.length : 0;
        for (met.add(name); !signal.aborted; await sleep(1_000)) {
          const items = disk.slice(from);
          const isFilled = await ask<boolean>(name, { from, items });
          if (isFilled !== undefined) from = isFilled ? from + items.length : 0;
        }
      });
    };
    const cache = (): ReadonlySet<number> => {
      const kept = new Set<number>();
      let isFilled = false;
      serve(({ from, items }: { from: number; items: number[] }) => {
        for (const item of items) kept.add(item);
        return (isFilled ||= from === 0);
      });
      return kept;
    };
    const { apps } = await played(schedule, (node) =>
      node.name === 'primary' ? primary(node) : cache(),
    );
    if (!apps.has('primary')) return;
    for (const [name, kept] of apps) {
      assert.ok(
        disk.slice(0, -3).every((item) => kept?.has(item) ?? true),
        `${name} has a hole`,
      );
    }
  },
};

const earlyConfirmation: PlantedBug = {
  name: 'confirms before it copies',
  constraints: { nodes: ['client', 'log-1', 'log-2'], waitSecondsMax: 10 },
  async check(schedule, hasBug) {
    const disks = new Map(['log-1', 'log-2'].map((name) => [name, new Set<string>()]));
    const confirmed: string[] = [];
    const write = async (): Promise<void> => {
      const record = crypto.randomUUID();
      if (await ask(Math.random() < 0.5 ? 'log-1' : 'log-2', { record })) confirmed.push(record);
    };
    const cluster = await startCluster(schedule, ({ name }) => {
      const disk = disks.get(name);
      if (disk === undefined) {
        setInterval(() => void write(), 1_000);
        return;
      }
      const copy = async (record: string): Promise<void> => {
        while (!(await ask(name === 'log-1' ? 'log-2' : 'log-1', { record, isCopy: true })))
          await sleep(3_000);
      };
      serve(async ({ record, isCopy }: { record: string; isCopy?: true }) => {
        disk.add(record);
        const copied = isCopy ? undefined : copy(record);
        // The bug: it confirms while only its memory knows that the copy is still to be made.
        if (!hasBug) await copied;
      });
    });
    await cluster.play(schedule);
    for (const name of disks.keys()) if (!cluster.isRunning(name)) cluster.restart(name);
    await cluster.settle();
    const old = [...confirmed];
    await cluster.run(1_000);
    for (const [name, disk] of disks) {
      assert.ok(
        old.every((record) => disk.has(record)),
        `${name} lacks a confirmed record`,
      );
    }
  },
};

const oldLease: PlantedBug = {
  name: 'a paused owner acts on its old lease',
  constraints: { nodes: 3, waitSecondsMax: 10 },
  async check(schedule, hasBug) {
    let lease = { owner: '', epoch: 0, until: 0 };
    const writes: number[] = [];
    const work = async (owner: string): Promise<void> => {
      if (lease.owner !== owner && Date.now() < lease.until) return;
      const epoch = lease.owner === owner ? lease.epoch : lease.epoch + 1;
      lease = { owner, epoch, until: Date.now() + 5_000 };
      await sleep(700);
      // The bug: the write does not depend on the epoch.
      if (hasBug || epoch === lease.epoch) writes.push(epoch);
    };
    await played(schedule, ({ name }) => void setInterval(() => void work(name), 1_000));
    assertSorted(writes, 'a former owner wrote after its successor');
  },
};

export const plantedBugs: readonly PlantedBug[] = [
  unnoticedRestart,
  counterReset,
  lateWrite,
  noResync,
  earlyConfirmation,
  oldLease,
];
