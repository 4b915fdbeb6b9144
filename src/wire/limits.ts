/** All limits of the codec: how much memory and work the bytes of an untrusted sender can cause. */

import { catalogueBounds } from '../model/catalogue-message.ts';
import { compoundPartsMax, metaBytesMax } from '../model/message-bounds.ts';

const kibibyte = 1024;
const mebibyte = 1024 * kibibyte;

export const limits = {
  /** Size of a UDP packet, which cannot be larger. memberlist's receive buffer has the same size. */
  packetBytesMax: 64 * kibibyte,
  /**
   * Total size of a packet after decompression. Go writes packets of 1,400 bytes; LZW compresses up to ~2,000
   * : 1.
   */
  packetDecompressedBytesMax: mebibyte,
  /** Nesting depth of compound and compress messages. Go nests at most compress( compound( … ) ). */
  packetNestingMax: 8,
  /** Messages in one packet, including the dropped ones. Go's own queues hold 1,024 of each kind. */
  packetPartsMax: 4096,
  compoundPartsMax,
  /** Size of one part of a compound message; its length is encoded in two bytes. */
  compoundPartBytesMax: 65_535,
  /** Size of the label; its length is encoded in one byte. */
  labelBytesMax: 255,
  /** Size of an encrypted stream message; memberlist has the same limit. */
  streamEncryptedBytesMax: 20 * mebibyte,
  /** Size of the user state in a push/pull, and of a user message on a stream. */
  streamUserBytesMax: 20 * mebibyte,
  /** Size of an unencrypted stream message as received, and of any stream message after decompression. */
  streamBytesMax: 40 * mebibyte,
  /** Nodes in one push/pull. */
  streamNodesMax: 262_144,
  /**
   * Minimum number of compressed bytes per node of a push/pull, against decompression bombs. A cluster
   * without tags, whose names and addresses only count up, has 7.
   */
  packedNodeBytesMin: 2,
  /** Items in all lists and maps of one message; keys and values count separately. Serf's state has the most. */
  messageItemsMax: 524_288,
  /** Length of a regular expression in a query filter. Go sends queries of at most 1,024 bytes. */
  filterExpressionLengthMax: 1024,
  /**
   * Steps of the compiled program of a filter's expression; larger ones match nothing. A program of this size
   * takes tens of milliseconds on a tag of 512 bytes; typical expressions have fewer than a hundred steps.
   */
  filterProgramMax: 2000,
  /**
   * Length of the tag value that a filter is matched against; longer ones are truncated.
   */
  filterSubjectLengthMax: metaBytesMax,
  /** Compiled expressions kept in the cache. */
  filterCacheMax: 64,
  catalogueNameBytesMax: catalogueBounds.nameBytesMax,
  catalogueBodyBytesMax: catalogueBounds.recordBytesMax,
  catalogueOutputsBytesMax: catalogueBounds.outputsBytesMax,
  recordItemsMax: catalogueBounds.recordItemsMax,
  checkNameBytesMax: 1024,
  checkKindBytesMax: 64,
  /** Size of the output of one check. */
  checkOutputBytesMax: 4096,
  /** Entries in one owner's delta. */
  catalogueEntriesMax: catalogueBounds.servicesMax + catalogueBounds.tombstonesMax,
  /** Entries of all owners in one message. */
  catalogueMessageEntriesMax: catalogueBounds.messageEntriesMax,
  /** Owners in one message, whether as deltas or as heads. */
  catalogueOwnersMax: catalogueBounds.messageOwnersMax,
  /** Size of the hashes of a digest: 16 hashes of 8 bytes. */
  catalogueDigestBytes: 128,
  /** Items of an array that encodes a struct; fields that later versions append are skipped. */
  catalogueFieldsMax: 64,
  /** Size of the buffer that an encoder reuses; a larger one is released after use. */
  scratchBytesMax: 64 * kibibyte,
  /**
   * Size of the memory blocks that encoded messages share. A block stays in memory as long as any of its
   * messages.
   */
  messageBlockBytes: 4 * kibibyte,
} as const;
