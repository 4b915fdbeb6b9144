/** What a server answers to others of its kind: the records that they lack, as soon as there are any. */

import { bodyLengthMax, isOrigin, parseObject, parseOffsets } from './record.ts';
import type { Offsets } from './record.ts';
import type { Store } from './store.ts';

/** What a server asks another for. */
export interface ReplicateRequest {
  /** Who asks. */
  readonly reader: string;
  /** What it has: where to go on, and what it may be counted for in acknowledgements. */
  readonly have: Readonly<Record<string, number>>;
  /** Origins that it gets from elsewhere. */
  readonly skip: readonly string[];
  /** How long to wait for something new before an empty answer. */
  readonly waitMs: number;
}

/** An answer is as long as a page of each origin that the reader lacks; beyond this it is refused. */
export const answerBytesMax = 1024 * 1024 + 8 * bodyLengthMax;

const waitMsMax = 10_000;
const skipMax = 1_000;

/** A request as it is read: `undefined` if it is none. */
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

/** The lines that a reader lacks, at most `answerBytesMax`; what is more, it asks for next. */
export function lacking(store: Store, { have, skip }: Lack): Buffer {
  const pages: Buffer[] = [];
  let bytes = 0;
  for (const [origin, length] of store.offsets) {
    const from = have.get(origin) ?? 0;
    if (from >= length || skip.has(origin)) continue;
    // One record is given even if it is longer than what is left.
    const left = answerBytesMax - 8 * bodyLengthMax - bytes;
    if (left <= 0) break;
    const page = store.read(origin, from, left);
    pages.push(page);
    bytes += page.length;
  }
  return Buffer.concat(pages);
}

/** As `lacking`, but waits until there is something, at most as long as the reader wants. */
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
