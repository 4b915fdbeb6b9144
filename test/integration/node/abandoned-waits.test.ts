/** A wait that was aborted or has timed out is freed. The table is in a program of its own, which can force a collection. */
// @module-tag long

import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { expect, it } from 'vitest';

it.each(['ready', 'not ready'])(
  'abandoned waits and requests leave nothing on a node that is %s',
  { tags: 'long' },
  async (state) => {
    const program = join(import.meta.dirname, 'abandoned-waits.mjs');
    const { stdout } = await promisify(execFile)(process.execPath, ['--expose-gc', program, state]);
    const { isReady, left } = JSON.parse(stdout) as { isReady: boolean; left: object };
    expect(isReady).toBe(state === 'ready');
    expect(left).toHaveProperty(['node.ready']);
    expect(Object.entries(left).filter(([, count]) => count !== 0)).toEqual([]);
  },
);
