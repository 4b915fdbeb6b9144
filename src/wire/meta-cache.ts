/** Caches decoded node metadata (memberlist's "meta"), so that nodes with equal tags share one copy. */

import type { Tags } from '../model/members/member.ts';
import { metaBytesMax } from '../model/messages/message-bounds.ts';
import { decodeTags } from './tags.ts';

/** Maximum number of cached entries. When the cache is full, it is cleared. */
const metasMax = 4096;

/** A node's metadata bytes, and the tags that they encode. */
export interface NodeMeta {
  readonly bytes: Uint8Array;
  readonly tags: Tags;
}

/** Caches decoded node metadata. The hit rate is high, because a cluster usually has few distinct sets of tags. */
export class MetaCache {
  readonly #cached = new Map<string, NodeMeta>();

  read(meta: Uint8Array | null): NodeMeta {
    const bytes = meta ?? new Uint8Array(0);
    // Do not cache metadata that exceeds the protocol's size limit. Only a faulty node sends such metadata.
    if (bytes.length > metaBytesMax) return { bytes, tags: decodeTags(meta) };
    const key = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1');
    const cached = this.#cached.get(key);
    if (cached !== undefined) return cached;
    if (this.#cached.size >= metasMax) this.#cached.clear();
    const made = { bytes: bytes.slice(), tags: decodeTags(meta) };
    this.#cached.set(key, made);
    return made;
  }
}
