/**
 * Real nodes, each a process of its own, for an hour: they send events, ask queries and change tags and services,
 * while two guests come and go, one by leave and one by `kill -9`. Each says twice a minute what it
 * holds: memory (after a collection of both threads), file descriptors, handles, timers, queues, journal.
 * `pace` multiplies the rate of changes, which shows a leak sooner and shortens V8's warm-up.
 */

import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { growthRow } from './support/slope.mjs';

const memberScript = fileURLToPath(new URL('./support/long-member.mjs', import.meta.url));
const threadScript = fileURLToPath(new URL('./support/long-thread.cjs', import.meta.url));
const curvePoints = 20;
const guestEveryMs = 30_000;
/** A snapshot grows until it is compacted, at 128 KiB. */
const snapshotBytesMax = 132 * 1024;
/** Until windows, lists and the journal are as full as they get. */
const warmUpShare = 0.25;
/** How much of each figure would be growth: a share of its mean, and some of its unit. */
const figures = {
  rssMb: { growthMax: 0.05, slack: 3 },
  heapMb: { growthMax: 0.05, slack: 1 },
  threadHeapMb: { growthMax: 0.05, slack: 1 },
  descriptors: { growthMax: 0, slack: 1 },
  handles: { growthMax: 0, slack: 1 },
  members: { growthMax: 0, slack: 1 },
  timers: { growthMax: 0.05, slack: 5 },
  exchanges: { growthMax: 0, slack: 2 },
  eventDelayMs: { growthMax: 0.25, slack: 5 },
  queued: { growthMax: 0.05, slack: 10 },
};

export default {
  about: 'real minutes of real nodes with guests that come and go: what grows?',
  options: { minutes: 60, nodes: 10, pace: 1 },
  async run({ minutes, nodes, pace }) {
    const samples = new Map(Object.keys(figures).map((name) => [name, []]));
    const journals = [];
    const snapshots = [];
    using folder = mkdtempDisposableSync(join(tmpdir(), 'folkmoot-long-'));
    const startedAt = performance.now();
    const members = [];
    for (let index = 0; index < nodes; index += 1) {
      const member = await startMember(folder.path, `long-${index}`, members[0]?.address, pace);
      member.process.on('message', ({ sample }) => {
        if (sample === undefined) return;
        const at = (performance.now() - startedAt) / 3_600_000;
        journals.push(sample.journal);
        snapshots.push(sample.snapshotBytes);
        for (const name of samples.keys()) samples.get(name).push({ at, value: sample[name] });
      });
      members.push(member);
    }
    await hostGuests(folder.path, members, performance.now() + minutes * 60_000);
    const alive = members.filter(({ process: { exitCode } }) => exitCode === null).length;
    for (const member of members) member.process.kill('SIGKILL');
    const snapshotBytes = Math.max(...snapshots);
    const from = (minutes / 60) * warmUpShare;
    const rows = Object.entries(figures).map(([name, bounds]) => {
      const late = samples.get(name).filter(({ at }) => at >= from);
      return growthRow(`${name}, of a node`, byMinute(late), bounds);
    });
    return {
      ok: alive === nodes && snapshotBytes <= snapshotBytesMax && rows.every(({ ok }) => ok),
      ran: journals.length,
      lines: [
        `${minutes} minutes of ${nodes} nodes, ${journals.length} samples; ${alive} of ${nodes} ran ` +
          `to the end; at most ${Math.max(...journals)} facts in a journal, ${snapshotBytes} bytes in a snapshot`,
        ...rows.map(({ line }) => line),
        `threadHeapMb by hours of changes at the usual pace: ${curveOf(samples.get('threadHeapMb'), pace)}`,
      ],
    };
  },
};

/** The mean over all nodes, a value for each minute: single samples are noisy. */
function byMinute(samples) {
  const minutes = new Map();
  for (const { at, value } of samples) {
    const minute = Math.floor(at * 60);
    const { sum, count } = minutes.get(minute) ?? { sum: 0, count: 0 };
    minutes.set(minute, { sum: sum + value, count: count + 1 });
  }
  return [...minutes].map(([minute, { sum, count }]) => ({ at: minute / 60, value: sum / count }));
}

function curveOf(samples, pace) {
  const points = byMinute(samples).map(
    ({ at, value }) => `${Math.round(at * pace)} h ${value.toFixed(1)}`,
  );
  return points
    .filter((_, index) => index % Math.ceil(points.length / curvePoints) === 0)
    .join(', ');
}

async function hostGuests(folder, members, until) {
  for (let turn = 0; performance.now() < until; turn += 1) {
    const host = members[turn % members.length];
    const guest = await startMember(folder, `guest-${turn % 2}`, host.address);
    await sleep(Math.min(guestEveryMs, Math.max(0, until - performance.now())));
    const ended = once(guest.process, 'exit');
    if (turn % 2 === 0) guest.process.send({ leave: true });
    else guest.process.kill('SIGKILL');
    await ended;
  }
}

async function startMember(folder, name, seed, pace = 1) {
  const args = [name, join(folder, name), `${pace}`, ...(seed === undefined ? [] : [seed])];
  const child = fork(memberScript, args, {
    execArgv: ['--expose-gc', '--require', threadScript],
    env: { ...process.env, PRELOADS_IN_FOLKMOOT_THREAD: 'true' },
  });
  const [{ address }] = await once(child, 'message');
  return { process: child, address };
}
