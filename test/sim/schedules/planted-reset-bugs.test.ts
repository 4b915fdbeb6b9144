/** Schedules of resets find the two classic mistakes after a broken connection, and blame no correct client. */

import { randomUUID } from 'node:crypto';
import { createServer as createHttpServer } from 'node:http';
import { connect, createServer } from 'node:net';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { schedules } from '../../../src/testing/fast-check.ts';
import { draw, runDetailsOf } from '../../support/runner/draws.ts';
import { startCluster } from '../../../src/testing/index.ts';
import type { Schedule } from '../../../src/testing/index.ts';
import { seedOr } from '../../support/runner/seed.ts';
import { ignore } from '../../support/simulation/timeline-of.ts';
import { size } from '../../support/runner/night.ts';

/** The server and the client do one piece of work a second. Each piece must reach `done` once, and in order. */
type Program = (name: string, done: number[], isCorrect: boolean) => void;

/** The mistake: the reader resumes at the feed's present line, and not after its own last one. */
const stream: Program = (name, done, isCorrect) => {
  if (name === 'server') {
    let newest = 0;
    setInterval(() => (newest += 1), 1_000);
    createServer((socket) => {
      socket.on('error', ignore).once('data', (from) => {
        let sent = String(from) === 'now' ? newest : Number(from);
        const timer = setInterval(() => sent < newest && socket.write(`${(sent += 1)}`), 100);
        socket.on('close', () => clearInterval(timer));
      });
    }).listen(80);
    return;
  }
  const read = (): void => {
    connect(80, 'server')
      .on('data', (line) => done.push(Number(line)))
      .on('error', ignore)
      .on('close', () => setTimeout(read, 100))
      .write(isCorrect || done.length === 0 ? `${done.length}` : 'now');
  };
  read();
};

/** The mistake: the writer repeats a failed write without an id, so the server cannot know it again. */
const write: Program = (name, done, isCorrect) => {
  if (name === 'server') {
    const ids = new Set<unknown>();
    createHttpServer(({ url = '', headers }, response) => {
      const id = headers['idempotency-key'];
      if (id === undefined || !ids.has(id)) done.push(Number(url.slice(1)));
      ids.add(id);
      response.end();
    }).listen(80);
    return;
  }
  const post = (number: number, headers: Record<string, string>): Promise<unknown> =>
    fetch(`http://server/${number}`, { method: 'POST', headers }).catch(() =>
      post(number, headers),
    );
  let count = 0;
  setInterval(
    () => void post((count += 1), isCorrect ? { 'idempotency-key': randomUUID() } : {}),
    1_000,
  );
};

const seed = seedOr(7);
const resets = schedules({ nodes: ['server', 'client'], kinds: ['reset'], waitSecondsMax: 3 });

describe.each([
  ['resumes a stream', stream],
  ['repeats a write', write],
])('a client that %s', (_, program) => {
  async function passes(schedule: Schedule, isCorrect: boolean): Promise<boolean> {
    const done: number[] = [];
    using cluster = await startCluster(schedule, ({ name }) => program(name, done, isCorrect));
    await cluster.run(1_000);
    await cluster.play(schedule);
    await cluster.settle({ quietMs: 2_000 });
    // The last piece may still be on its way.
    const isComplete = done.length >= Math.floor(cluster.now / 1_000) - 1;
    return isComplete && done.every((number, at) => number === at + 1);
  }

  it('wrongly is found by at least 20 of 100 schedules', { tags: 'long' }, async () => {
    let found = 0;
    for (const schedule of await draw(resets, { seed, numRuns: 100 })) {
      if (!(await passes(schedule, false))) found += 1;
    }
    expect(found).toBeGreaterThanOrEqual(20);
  });

  it('wrongly fails with one fault after shrinking', async () => {
    const property = fc.property(resets, (schedule) => passes(schedule, false));
    const { counterexample } = await runDetailsOf(property, { seed });
    expect(counterexample?.[0].steps.filter(({ kind }) => kind !== 'pass')).toHaveLength(1);
  });

  it('correctly passes the schedules', { tags: 'long' }, async () => {
    const property = fc.property(resets, (schedule) => passes(schedule, true));
    await fc.assert(property, { seed, numRuns: size({ ci: 60, night: 300 }) });
  });
});
