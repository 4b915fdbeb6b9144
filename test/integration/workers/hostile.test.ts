/**
 * Each attack of `stress/hostile.mjs`, at a small size and in an isolated network namespace, is counted and removes no
 * member.
 */
// @module-tag long

import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { expect, it } from 'vitest';

import { hasNamespaces } from '../../support/machine/peers.ts';

const size = {
  packets: 20,
  streams: 1,
  endless: 0,
  drips: 0,
  connections: 300,
  rate: 5_000,
  seconds: 1,
};

const arena = fileURLToPath(new URL('../../../stress/support/hostile-arena.mjs', import.meta.url));

interface Outcome {
  readonly what: string;
  /** Counters of the target that should have risen. */
  readonly missing: readonly string[];
  /** Whether each member sees all others alive, after a while at most. */
  readonly isWhole: boolean;
  readonly restarts: number;
  readonly peakMb: number;
}

async function runArena(): Promise<readonly Outcome[]> {
  const inside = `ip link set lo up && exec "$0" "$1" '${JSON.stringify(size)}'`;
  const args = ['--net', 'sh', '-c', inside, process.execPath, arena];
  const { stdout } = await promisify(execFile)('unshare', args);
  return JSON.parse(stdout.trim().split('\n').at(-1) ?? '') as readonly Outcome[];
}

it.skipIf(!hasNamespaces)(
  'compression bombs, deep nesting, absurd numbers, damaged ciphertexts and floods are counted, and crash no node',
  async () => {
    const results = await runArena();
    expect(results.length).toBeGreaterThan(15);
    for (const { what, missing, isWhole, restarts, peakMb } of results) {
      expect({ what, missing, isWhole, restarts }).toEqual({
        what,
        missing: [],
        isWhole: true,
        restarts: 0,
      });
      // What one attack unfolds to at most, several times over; without bounds it is gigabytes.
      expect(peakMb, what).toBeLessThan(700);
    }
  },
  240_000,
);
