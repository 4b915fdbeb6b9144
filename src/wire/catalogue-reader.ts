/** Reads catalogue messages. Every size in a message is checked before memory is allocated for the data. */

import { wideVersion } from '../model/catalogue-message.ts';
import type {
  CatalogueDeltas,
  CatalogueDigest,
  CatalogueEntry,
  CatalogueMessage,
  OwnerDelta,
  OwnerHead,
} from '../model/catalogue-message.ts';
import { readName } from './catalogue-name.ts';
import { isValidDelta } from './catalogue-rules.ts';
import { joinedEntries } from './catalogue-wide.ts';
import { limits } from './limits.ts';
import { catalogueTypes } from './message-types.ts';
import { MsgpackReader } from './msgpack-reader.ts';
import { readStruct } from './struct.ts';
import { wireErrors } from './wire-error.ts';

/** Reads one message, starting with Serf's type byte. Throws a `WireError` if the message is invalid. */
export function readCatalogueMessage(bytes: Uint8Array): CatalogueMessage {
  if (bytes.length < 2) throw wireErrors.truncated;
  const reader = new MsgpackReader(bytes, 2);
  switch (bytes[1]) {
    case catalogueTypes.deltas:
      return readStruct(reader, 1, readDeltasMessage, 2);
    case catalogueTypes.digest:
      return readStruct(reader, 1, readDigest, 2);
    case catalogueTypes.notice:
      return readStruct(reader, 2, () => ({
        kind: 'catalogue-notice',
        isReply: reader.bool(),
        heads: readHeads(reader),
      }));
    case catalogueTypes.pull:
      return readStruct(reader, 2, () => ({
        kind: 'catalogue-pull',
        isComplete: reader.bool(),
        heads: readHeads(reader),
      }));
    case catalogueTypes.outputsRequest:
      return readStruct(reader, 1, () => ({ kind: 'check-outputs-request', id: readName(reader) }));
    case catalogueTypes.outputsReply:
      return readStruct(reader, 1, () => ({
        kind: 'check-outputs-reply',
        body: reader.bytesAtMost(limits.catalogueOutputsBytesMax),
      }));
    default:
      throw wireErrors.unknownType;
  }
}

function readDigest(reader: MsgpackReader, fields: number): CatalogueDigest {
  const digest = { kind: 'catalogue-digest', hashes: readHashes(reader) } as const;
  return fields < 2 || reader.isNil() ? digest : { ...digest, current: readHashes(reader) };
}

function readHashes(reader: MsgpackReader): Uint8Array {
  const hashes = reader.bytesAtMost(limits.catalogueDigestBytes);
  if (hashes?.length !== limits.catalogueDigestBytes) throw wireErrors.malformed;
  return hashes;
}

function readDeltasMessage(reader: MsgpackReader, fields: number): CatalogueDeltas {
  const message = { kind: 'catalogue-deltas', deltas: readDeltas(reader) } as const;
  if (fields < 2 || reader.isNil()) return message;
  const length = reader.array(limits.catalogueOwnersMax);
  return { ...message, unsure: Array.from({ length }, () => readName(reader)) };
}

function readDeltas(reader: MsgpackReader): OwnerDelta[] {
  const length = reader.array(limits.catalogueOwnersMax);
  const deltas: OwnerDelta[] = [];
  let entriesLeft: number = limits.catalogueMessageEntriesMax;
  for (let index = 0; index < length; index += 1) {
    const entriesMax = Math.min(entriesLeft, limits.catalogueEntriesMax);
    const delta = readStruct(reader, 5, (_, fields) => readDelta(reader, fields, entriesMax), 6);
    entriesLeft -= delta.entries.length;
    deltas.push(delta);
  }
  return deltas;
}

function readDelta(reader: MsgpackReader, fields: number, entriesMax: number): OwnerDelta {
  const owner = readName(reader);
  const epoch = reader.safeUint();
  const from = reader.safeUint();
  const to = reader.safeUint();
  let entries = readEntries(reader, from, entriesMax);
  const hasWide = fields > 5 && !reader.isNil();
  if (hasWide) entries = joinedEntries(entries, readEntries(reader, from, entriesMax));
  const delta: OwnerDelta = { owner, epoch, from, to, entries };
  if (entries.length > entriesMax || !isValidDelta(delta)) throw wireErrors.malformed;
  return to >= wideVersion && !hasWide ? { ...delta, isNarrowed: true } : delta;
}

function readEntries(reader: MsgpackReader, from: number, entriesMax: number): CatalogueEntry[] {
  const length = reader.array(entriesMax);
  const entries: CatalogueEntry[] = [];
  let before = from;
  for (let index = 0; index < length; index += 1) {
    const after = before;
    const entry = readStruct(reader, 4, () => readEntry(reader, after));
    before = entry.version;
    entries.push(entry);
  }
  return entries;
}

function readEntry(reader: MsgpackReader, after: number): CatalogueEntry {
  const id = readName(reader);
  const version = after + reader.safeUint();
  if (!Number.isSafeInteger(version)) throw wireErrors.malformed;
  const time = reader.safeUint();
  return { id, version, time, body: reader.bytesAtMost(limits.catalogueBodyBytesMax) };
}

function readHeads(reader: MsgpackReader): OwnerHead[] {
  const length = reader.array(limits.catalogueOwnersMax);
  const heads: OwnerHead[] = [];
  for (let index = 0; index < length; index += 1) heads.push(readStruct(reader, 3, readHead));
  return heads;
}

function readHead(reader: MsgpackReader): OwnerHead {
  return { owner: readName(reader), epoch: reader.safeUint(), version: reader.safeUint() };
}
