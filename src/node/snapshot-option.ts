/** The option `snapshot`: the file from which a restarted node rejoins its cluster. */

import { resolve } from 'node:path';

import { flushIntervalMsDefault } from '../snapshot/snapshot-file.ts';
import type { SnapshotSettings } from '../workers/snapshot-keeper.ts';
import { parseBoolean, parseInteger } from '../model/parse-option.ts';
import { optionError, refuseUnknown } from './option-values.ts';

export interface SnapshotInput {
  /** The path of the file. Each node needs its own; it is created if it does not exist. */
  readonly path: string;
  /** Rejoin, and keep the Lamport times, even after a graceful leave, as after a crash. Default false, as in Serf. */
  readonly rejoinAfterLeave?: boolean | undefined;
  /**
   * Longest delay in milliseconds until a change is written, and so the most that a `kill -9` may lose. 10 ms
   * to an hour; default 500 ms, as in Serf.
   */
  readonly flushIntervalMs?: number | undefined;
}

/** A shorter interval would write each change on its own, and block the thread. */
const flushRule = { min: 10, max: 60 * 60 * 1_000 };

/** Parses the option; a string is the path. */
export function parseSnapshot(input: unknown): SnapshotSettings {
  if (typeof input !== 'object' || input === null) {
    return parseSnapshot({ path: input });
  }
  refuseUnknown('snapshot', input, ['path', 'rejoinAfterLeave', 'flushIntervalMs']);
  const given = new Map<string, unknown>(Object.entries(input));
  const flushIntervalMs = given.get('flushIntervalMs') ?? flushIntervalMsDefault;
  return {
    path: parsePath(given.get('path')),
    rejoinAfterLeave: parseBoolean(
      'snapshot.rejoinAfterLeave',
      given.get('rejoinAfterLeave') ?? false,
    ),
    flushIntervalMs: parseInteger('snapshot.flushIntervalMs', flushIntervalMs, flushRule),
  };
}

/** Makes the path absolute now, so that a thread that is restarted later opens the same file. */
function parsePath(path: unknown): string {
  if (typeof path === 'string' && path !== '' && !path.includes('\0')) return resolve(path);
  throw optionError('snapshot.path', path, 'Give the path of a file.');
}
