/** A node keeps nothing of the ports, connections, registries and clients that were closed during its life. */
// @module-tag long

import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

async function outputOf(program: string, ...args: readonly string[]): Promise<unknown> {
  const path = join(import.meta.dirname, program);
  const { stdout } = await promisify(execFile)(process.execPath, ['--expose-gc', path, ...args]);
  return JSON.parse(stdout);
}

it(
  'what is closed is collected, and a port that is open closes with the node',
  { timeout: 300_000 },
  async () => {
    const { left, afterShutdown } = (await outputOf('closed-parts.mjs')) as {
      left: object;
      afterShutdown: unknown;
    };
    expect(left).toHaveProperty(['a registry']);
    expect(Object.entries(left).filter(([, count]) => count !== 0)).toEqual([]);
    expect(afterShutdown).toEqual(['ECONNREFUSED', 'ECONNREFUSED', 'ECONNREFUSED']);
  },
);

it('reaped members do not make the heap grow', { timeout: 300_000 }, async () => {
  // The days lie 16,000 addresses apart, so the cache of addresses is about equally full on both.
  const fleet = { podsPerDay: 2_000, days: [6, 22], journalEntriesMax: 100 };
  const program = '../../../bench/swarm/churn-process.mjs';
  const [early, late] = (await outputOf(program, JSON.stringify(fleet))) as [number, number];
  expect(late - early).toBeLessThan(2);
});
