/** Answers a replication request from another log server with the records that it is missing. */

import { bodyLengthMax, isOrigin, parseObject, parseOffsets } from './record.ts';
import type { Offsets } from './record.ts';
import type { Store } from './store.ts';

/** The request that a server sends to a peer to get new records. */
export interface ReplicateRequest {
  /** The origin of the requesting server. */
  readonly reader: string;
  /** How many records of each origin the requester has. The peer also counts these as copies. */
  readonly have: Readonly<Record<string, number>>;
  /** Origins to leave out, because the requester gets them from other servers. */
  readonly skip: readonly string[];
  /** How long the peer waits for new records before it sends an empty response. */
  readonly waitMs: number;
}

/** The maximum size of a response. The requester refuses a larger one. */
export const answerBytesMax = 1024 * 1024 + 8 * bodyLengthMax;

const waitMsMax = 10_000;
const skipMax = 1_000;

/** A validated replication request. */
export interface Lack {
  readonly reader: string;
  readonly have: Offsets;
  readonly skip: ReadonlySet<string>;
  readonly waitMs: number;
}

export function parseReplicateRequest(text: string): Lack | undefined {
  const value: Partial<Record<keyof ReplicateRequest, unknown>> | undefined = parseObject(text);
  const have = parseOffsets(value?.have);
  if (value === undefined || have === undefined || !isOrigin(value.reader)) return undefined;
  if (!Array.isArray(value.skip) || value.skip.length > skipMax) return undefined;
  const skip = new Set(value.skip.filter(isOrigin));
  const waitMs = Math.min(Number(value.waitMs) || 0, waitMsMax);
  return { reader: value.reader, have, skip, waitMs };
}

/** Returns up to `answerBytesMax` of the lines that the requester is missing. It asks again for the rest. */
export function lacking(store: Store, { have, skip }: Lack): Buffer {
  const pages: Buffer[] = [];
  let bytes = 0;
  for (const [origin, length] of store.offsets) {
    const from = have.get(origin) ?? 0;
    if (from >= length || skip.has(origin)) continue;
    // `store.read` returns at least one record even if it exceeds `left`, so leave room for one.
    const left = answerBytesMax - 8 * bodyLengthMax - bytes;
    if (left <= 0) break;
    const page = store.read(origin, from, left);
    pages.push(page);
    bytes += page.length;
  }
  return Buffer.concat(pages);
}

/** Like `lacking`, but first waits up to `waitMs` for a record that the requester is missing. */
export async function awaitLacking(store: Store, lack: Lack): Promise<Buffer> {
  await store.stored.until(() => lacksAny(store, lack), lack.waitMs);
  return lacking(store, lack);
}

function lacksAny(store: Store, { have, skip }: Lack): boolean {
  for (const [origin, length] of store.offsets) {
    if (length > (have.get(origin) ?? 0) && !skip.has(origin)) return true;
  }
  return false;
}
