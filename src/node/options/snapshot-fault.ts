/** Judges a snapshot file without the lock and the write access that a node needs. */

import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';

import { errorMessage } from '../../utils/error-message.ts';
import { snapshotBytesMax } from '../../snapshot/snapshot-file.ts';
import { SnapshotReplay } from '../../snapshot/snapshot-replay.ts';
import { snapshotText } from '../../workers/storage/snapshot-keeper.ts';

const noSnapshot = 'it is no snapshot. Give another path, or remove the file.';

/** Says why a node would refuse the file, or returns `undefined`. Never rejects. */
export async function snapshotFault(path: string): Promise<string | undefined> {
  const replay = new SnapshotReplay({ text: snapshotText, rejoinAfterLeave: false, nodesMax: 0 });
  try {
    const stats = await stat(path);
    if (!stats.isFile() || stats.size > snapshotBytesMax) return noSnapshot;
    for await (const chunk of createReadStream(path)) replay.push(chunk as Buffer);
  } catch (error) {
    return `it cannot be read (${errorMessage(error)}).`;
  }
  replay.end();
  return replay.isForeign ? noSnapshot : undefined;
}
