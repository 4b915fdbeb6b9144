/** Replays a snapshot file whose whole contents are already in memory. */

import { SnapshotReplay } from '../../../src/snapshot/snapshot-replay.ts';
import type {
  SnapshotReplayOptions,
  SnapshotState,
} from '../../../src/snapshot/snapshot-replay.ts';

export function replaySnapshot(bytes: Uint8Array, options: SnapshotReplayOptions): SnapshotState {
  const replay = new SnapshotReplay(options);
  replay.push(bytes);
  replay.end();
  return replay.state;
}
