/** Corrects the snapshot file of a node that has ended. */

import { nodeDisk } from '../snapshot/node-disk.ts';
import { openSnapshot } from '../snapshot/snapshot-file.ts';
import type { MessageClocks } from '../snapshot/snapshot-fold.ts';
import { processNow } from '../system/time/process-now.ts';
import { within } from '../system/time/within.ts';
import {
  lockSnapshot,
  snapshotText,
  snapshotTimeoutMs,
} from '../workers/storage/snapshot-keeper.ts';
import type { SnapshotSettings } from '../workers/storage/snapshot-keeper.ts';
import type { NodeLogger } from './logger.ts';

/**
 * Sets the clocks back in the file, so that the node's next start accepts the later events and queries
 * again. Gives up if the disk is too slow. Rejects if the file cannot be opened.
 */
export function rewindSnapshot(
  settings: SnapshotSettings,
  to: MessageClocks,
  log: NodeLogger,
): Promise<void> {
  const rewind = async (): Promise<void> => {
    const file = await openSnapshot({
      ...settings,
      nodesMax: Infinity,
      disk: nodeDisk,
      lock: lockSnapshot,
      text: snapshotText,
      now: processNow,
      note: ({ level, fields, text }) => {
        if (level === 'warn') log.warn(fields, text);
      },
      clocks: () => undefined,
    });
    file.rewind(to);
    await file.close();
  };
  return within(snapshotTimeoutMs, rewind());
}
