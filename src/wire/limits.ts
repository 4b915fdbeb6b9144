/** All limits of the codec. They cap the memory and CPU time that a node spends on untrusted messages. */

import { catalogueBounds } from '../model/messages/catalogue-message.ts';
import { compoundPartsMax, metaBytesMax } from '../model/messages/message-bounds.ts';

const kibibyte = 1024;
const mebibyte = 1024 * kibibyte;

export const limits = {
  /** Maximum size of a packet. UDP cannot carry more, and memberlist's receive buffer has the same size. */
  packetBytesMax: 64 * kibibyte,
  /**
   * Maximum size of a packet after decompression. The limit stops decompression bombs: LZW data can expand about 2,000
   * times. For scale, Serf sends packets of 1,400 bytes.
   */
  packetDecompressedBytesMax: mebibyte,
  /** Maximum nesting depth of `compound` and `compress` messages. Serf itself uses at most two levels. */
  packetNestingMax: 8,
  /** Maximum number of messages in a packet, including invalid ones. For comparison, a Serf queue holds 1,024. */
  packetPartsMax: 4096,
  compoundPartsMax,
  /** Maximum size of one part of a compound message. The part's length must fit into two bytes. */
  compoundPartBytesMax: 65_535,
  /** Maximum size of the cluster label. The label's length must fit into one byte. */
  labelBytesMax: 255,
  /** Maximum size of an encrypted stream message. memberlist has the same limit. */
  streamEncryptedBytesMax: 20 * mebibyte,
  /** Maximum size of the user state in a push/pull message, and of a user message on a stream. */
  streamUserBytesMax: 20 * mebibyte,
  /** Maximum size of an unencrypted stream message as received, and of any stream message after decompression. */
  streamBytesMax: 40 * mebibyte,
  /** Maximum number of nodes in one push/pull message. */
  streamNodesMax: 262_144,
  /**
   * Minimum number of compressed bytes per node in a push/pull message. A message below this minimum is rejected as a
   * decompression bomb. Real messages have at least 7 bytes per node.
   */
  packedNodeBytesMin: 2,
  /**
   * Maximum total number of list and map items in one message. A map entry counts as two items. The limit is high
   * enough for Serf's push/pull state, which is the message with the most items.
   */
  messageItemsMax: 524_288,
  /** Maximum length of a regular expression in a query filter. Serf sends queries of at most 1,024 bytes. */
  filterExpressionLengthMax: 1024,
  /**
   * Maximum number of instructions in a filter's compiled regular expression. A larger expression matches nothing. A
   * typical expression has under 100 instructions. At the limit, matching a 512-byte tag takes tens of milliseconds.
   */
  filterProgramMax: 2000,
  /** Maximum length of the tag value that a filter is matched against. Longer values are truncated. */
  filterSubjectLengthMax: metaBytesMax,
  /** Maximum number of compiled regular expressions in the cache. */
  filterCacheMax: 64,
  catalogueNameBytesMax: catalogueBounds.nameBytesMax,
  catalogueBodyBytesMax: catalogueBounds.recordBytesMax,
  catalogueOutputsBytesMax: catalogueBounds.outputsBytesMax,
  recordItemsMax: catalogueBounds.recordItemsMax,
  checkNameBytesMax: 1024,
  checkKindBytesMax: 64,
  /** Maximum size of the output of one health check. */
  checkOutputBytesMax: 4096,
  /** Maximum number of entries in one delta. */
  catalogueEntriesMax: catalogueBounds.servicesMax + catalogueBounds.tombstonesMax,
  /** Maximum number of service changes in one catalogue message, summed over all members. */
  catalogueMessageEntriesMax: catalogueBounds.messageEntriesMax,
  /** Maximum number of members whose services one catalogue message may cover. */
  catalogueOwnersMax: catalogueBounds.messageOwnersMax,
  /** The exact size of a catalogue digest: 16 hashes of 8 bytes each. */
  catalogueDigestBytes: 128,
  /** Maximum number of fields in an encoded struct. The count includes unknown fields, which the reader skips. */
  catalogueFieldsMax: 64,
  /** Maximum size of a buffer that an encoder keeps for reuse. A larger buffer is released after use. */
  scratchBytesMax: 64 * kibibyte,
  /**
   * Size of a memory block that several encoded messages share. The whole block stays in memory while at least one of
   * those messages is in use.
   */
  messageBlockBytes: 4 * kibibyte,
} as const;
