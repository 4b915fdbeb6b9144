/**
 * Encodes a node's tags as memberlist metadata: a magic byte and a msgpack map. In version 2 of Serf's protocol, the
 * metadata is only the name of the node's role, without the magic byte.
 */

import type { Tags } from '../model/members/member.ts';
import { MsgpackReader } from './msgpack-reader.ts';
import { MsgpackWriter } from './msgpack-writer.ts';
import { decodeText } from './text.ts';
import { WireError } from './wire-error.ts';

const magic = 0xff;

/** Encodes tags as a magic byte and a map. The tags are sorted by key, so that equal tags give equal bytes. */
export function encodeTags(tags: Tags): Uint8Array {
  const writer = new MsgpackWriter();
  writer.byte(magic);
  writer.map(tags.size);
  for (const [key, value] of [...tags].sort(([a], [b]) => (a < b ? -1 : 1))) {
    writer.text(key);
    writer.text(value);
  }
  return writer.finish();
}

/**
 * Decodes node metadata into tags. Metadata that does not start with the magic byte is read as one tag, `role`. If the
 * metadata is truncated, the function returns the tags that it has read so far, as Serf does.
 */
export function decodeTags(meta: Uint8Array | null): Tags {
  const tags = new Map<string, string>();
  if (meta === null || meta[0] !== magic) {
    return tags.set('role', meta === null ? '' : decodeText(meta, 0, meta.length));
  }
  try {
    readTags(new MsgpackReader(meta, 1), tags);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
  }
  return tags;
}

function readTags(reader: MsgpackReader, tags: Map<string, string>): void {
  const entries = reader.map();
  for (let index = 0; index < entries; index += 1) {
    const key = reader.text();
    tags.set(key, reader.text());
  }
}
