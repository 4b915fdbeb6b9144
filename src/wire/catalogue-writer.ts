/** Writes catalogue messages: type byte, kind byte, then one array (docs/internals/REGISTRY-PROTOCOL.md). */

import type {
  CatalogueDeltas,
  CatalogueDigest,
  CatalogueEntry,
  CatalogueMessage,
  OwnerDelta,
  OwnerHead,
} from '../model/catalogue-message.ts';
import { writeName } from './catalogue-name.ts';
import { isCount, isValidDelta } from './catalogue-rules.ts';
import { entryLists } from './catalogue-wide.ts';
import { limits } from './limits.ts';
import { catalogueTypes, serfTypes } from './message-types.ts';
import type { MsgpackWriter } from './msgpack-writer.ts';
import { assertSendable } from './wire-error.ts';

/** Writes a catalogue message. Throws a `RangeError` for a message that a reader would reject. */
export function writeCatalogueMessage(writer: MsgpackWriter, message: CatalogueMessage): void {
  writer.byte(serfTypes.catalogue);
  switch (message.kind) {
    case 'catalogue-deltas':
      return writeDeltas(writer, message);
    case 'catalogue-digest':
      return writeDigest(writer, message);
    case 'catalogue-notice':
      writer.byte(catalogueTypes.notice);
      writer.list(2);
      writer.bool(message.isReply);
      return writeHeads(writer, message.heads);
    case 'catalogue-pull':
      writer.byte(catalogueTypes.pull);
      writer.list(2);
      writer.bool(message.isComplete);
      return writeHeads(writer, message.heads);
    case 'check-outputs-request':
      writer.byte(catalogueTypes.outputsRequest);
      writer.list(1);
      return writeName(writer, message.id);
    case 'check-outputs-reply':
      writer.byte(catalogueTypes.outputsReply);
      writer.list(1);
      return writeBody(writer, message.body, limits.catalogueOutputsBytesMax);
    default:
      message satisfies never;
  }
}

function writeDigest(writer: MsgpackWriter, { hashes, current }: CatalogueDigest): void {
  const items = current === undefined ? [hashes] : [hashes, current];
  writer.byte(catalogueTypes.digest);
  writer.list(items.length);
  for (const item of items) {
    assertSendable(item.length === limits.catalogueDigestBytes, 'no 16 hashes');
    writer.bytes(item);
  }
}

function writeDeltas(writer: MsgpackWriter, { deltas, unsure }: CatalogueDeltas): void {
  assertSendable(deltas.length <= limits.catalogueOwnersMax, `${deltas.length} deltas`);
  writer.byte(catalogueTypes.deltas);
  writer.list(unsure === undefined ? 1 : 2);
  writer.list(deltas.length);
  let entries = 0;
  for (const delta of deltas) {
    entries += delta.entries.length;
    assertSendable(entries <= limits.catalogueMessageEntriesMax, `${entries} entries`);
    writeDelta(writer, delta);
  }
  if (unsure === undefined) return;
  assertSendable(unsure.length <= limits.catalogueOwnersMax, `${unsure.length} owners`);
  writer.list(unsure.length);
  for (const owner of unsure) writeName(writer, owner);
}

function writeDelta(writer: MsgpackWriter, delta: OwnerDelta): void {
  const { owner, epoch, from, to } = delta;
  assertSendable(isValidDelta(delta), `a delta of ${owner} from ${from} to ${to}`);
  const lists = entryLists(delta);
  writer.list(4 + lists.length);
  writeName(writer, owner);
  writeCount(writer, epoch);
  writeCount(writer, from);
  writeCount(writer, to);
  for (const entries of lists) writeEntries(writer, entries, from);
}

function writeEntries(
  writer: MsgpackWriter,
  entries: readonly CatalogueEntry[],
  from: number,
): void {
  assertSendable(entries.length <= limits.catalogueEntriesMax, `${entries.length} entries`);
  writer.list(entries.length);
  let before = from;
  for (const { id, version, time, body } of entries) {
    writer.list(4);
    writeName(writer, id);
    writeCount(writer, version - before);
    writeCount(writer, time);
    writeBody(writer, body, limits.catalogueBodyBytesMax);
    before = version;
  }
}

function writeHeads(writer: MsgpackWriter, heads: readonly OwnerHead[]): void {
  assertSendable(heads.length <= limits.catalogueOwnersMax, `${heads.length} heads`);
  writer.list(heads.length);
  for (const { owner, epoch, version } of heads) {
    writer.list(3);
    writeName(writer, owner);
    writeCount(writer, epoch);
    writeCount(writer, version);
  }
}

function writeCount(writer: MsgpackWriter, value: number): void {
  assertSendable(isCount(value), `${value} as a count`);
  writer.uint64(value);
}

function writeBody(writer: MsgpackWriter, body: Uint8Array | null, bytesMax: number): void {
  assertSendable(body === null || body.length <= bytesMax, `a body over ${bytesMax} bytes`);
  writer.bytes(body);
}
