/** Parses the option `snapshot`. The snapshot file lets a restarted node rejoin its cluster. */

import { resolve } from 'node:path';

import { flushIntervalMsDefault } from '../../snapshot/snapshot-file.ts';
import type { SnapshotSettings } from '../../workers/storage/snapshot-keeper.ts';
import { parseBoolean, parseInteger } from '../../model/parse-option.ts';
import { optionError, refuseUnknown } from './option-values.ts';

/** The option `snapshot` as an object, which allows more settings than a plain path. */
export interface SnapshotInput {
  /** The path of the file, which is created if it does not exist. Each node needs its own file. */
  readonly path: string;
  /**
   * Whether a node that has left gracefully rejoins the cluster after a restart. If so, the node also keeps its Lamport
   * times. Default `false`, as in Serf.
   */
  readonly rejoinAfterLeave?: boolean | undefined;
  /**
   * Maximum delay before the node writes a change to the file, from 10 to 3,600,000 milliseconds (one hour).
   * A `kill -9` loses only the changes that are still unwritten. Default 500, as in Serf.
   */
  readonly flushIntervalMs?: number | undefined;
}

/** The allowed range of `flushIntervalMs`. Below the minimum, nearly every change would cause a blocking write. */
const flushRule = { min: 10, max: 60 * 60 * 1_000 };

/** Parses the option `snapshot`. A plain string is taken as the path. */
export function parseSnapshot(input: unknown): SnapshotSettings {
  if (typeof input !== 'object' || input === null) return parseSnapshot({ path: input });
  refuseUnknown('snapshot', input, ['path', 'rejoinAfterLeave', 'flushIntervalMs']);
  const given: Partial<Record<keyof SnapshotInput, unknown>> = input;
  const flushIntervalMs = given.flushIntervalMs ?? flushIntervalMsDefault;
  return {
    path: parsePath(given.path),
    rejoinAfterLeave: parseBoolean('snapshot.rejoinAfterLeave', given.rejoinAfterLeave ?? false),
    flushIntervalMs: parseInteger('snapshot.flushIntervalMs', flushIntervalMs, flushRule),
  };
}

/** Validates the path. Makes it absolute, so that a restarted worker thread finds the file even after a `chdir`. */
function parsePath(path: unknown): string {
  if (typeof path === 'string' && path !== '' && !path.includes('\0')) return resolve(path);
  throw optionError('snapshot.path', path, 'Give the path of a file.');
}
