/** Limits on the size of data that this node receives and stores. */

import type { EngineOptions } from './options.ts';

export const nodeNameLengthMax = 1024;

/** The size of a compound message's header, and the extra bytes for each part. */
export const compoundHeaderBytes = 2;
export const compoundPartBytes = 2;

/** Maximum size of a Serf message in a gossip packet. */
export function gossipBytesMax(options: EngineOptions): number {
  const headerBytes = options.packetOverheadBytes + compoundHeaderBytes + compoundPartBytes + 1;
  return options.packetBytesMax - headerBytes;
}
