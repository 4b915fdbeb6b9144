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

it('reaped members do not make the heap grow', { tags: 'night', timeout: 300_000 }, async () => {
  // Compare the lowest heaps of two periods. The cache of addresses is cleared every eight days. The node also keeps
  // reaped members for some real seconds, in which ten days can pass, so the second period is much longer.
  const period = (first: number, length: number) => Array.from({ length }, (_, day) => first + day);
  const days = [...period(4, 9), ...period(20, 80)];
  const fleet = JSON.stringify({ podsPerDay: 2_000, days, journalEntriesMax: 100 });
  const heapsMb = (await outputOf('../../support/nodes/churn-process.mjs', fleet)) as number[];
  expect(Math.min(...heapsMb.slice(9)) - Math.min(...heapsMb.slice(0, 9))).toBeLessThan(2);
});
