/** Parses the option `snapshot`. The snapshot file lets a restarted node rejoin its cluster. */

import { resolve } from 'node:path';

import { boolean, duration, matching, parseOptions } from '../../options/option-table.ts';
import type { OptionTable } from '../../options/option-table.ts';
import { flushIntervalMsDefault } from '../../snapshot/snapshot-file.ts';
import type { SnapshotSettings } from '../../workers/storage/snapshot-keeper.ts';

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

export const snapshotOptions = {
  path: {
    kind: 'text',
    parse: matching(/^[^\0]+$/, 'Give the path of a file.'),
    agent: {
      key: 'snapshot_path',
      flag: 'snapshot',
      inSerf: true,
      help: 'file that stores the known members across restarts',
    },
  },
  rejoinAfterLeave: {
    ...boolean(false),
    agent: {
      key: 'rejoin_after_leave',
      flag: 'rejoin',
      inSerf: true,
      help: 'rejoin from the snapshot even after a graceful leave',
    },
  },
  // Below the minimum, nearly every change would cause a blocking write.
  flushIntervalMs: duration(flushIntervalMsDefault, { min: 10, max: 60 * 60 * 1_000 }),
} as const satisfies OptionTable<SnapshotInput>;

/** Parses the option `snapshot`. A plain string is taken as the path. */
export function parseSnapshot(option: string, input: unknown): SnapshotSettings {
  const isPath = typeof input !== 'object' || input === null;
  const settings = parseOptions(snapshotOptions, isPath ? { path: input } : input, option);
  // With an absolute path, a restarted worker thread finds the file even after a `chdir`.
  return { ...settings, path: resolve(settings.path) };
}
