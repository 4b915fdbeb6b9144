/**
 * Encoding and decoding, as the engine needs it. Implemented in `wire/`; the engine itself never
 * interprets bytes.
 */

import type { Coordinate } from '../coordinates/coordinate.ts';
import type { OwnerDelta, OwnerHead } from '../model/catalogue-message.ts';
import type { PacketMessage } from '../model/message.ts';
import type { QueryFilter, SerfMessage } from '../model/serf-message.ts';
import type { Tags } from '../model/member.ts';

/** The result of decoding untrusted bytes: a value, or why they are invalid. */
export type Decoded<T> =
  { readonly ok: true; readonly value: T } | { readonly ok: false; readonly reason: DropReason };

/** Why something from the network was dropped; each has a counter in `stats()`. */
export type DropReason =
  /** An empty packet, packet part or stream. */
  | 'empty'
  /** A message of an unknown type, or of a type that is not valid in its position. */
  | 'unknown-type'
  /** A message with an invalid value in a field. */
  | 'malformed'
  /** A message that ends early. */
  | 'truncated'
  /** A packet with a wrong CRC-32. */
  | 'checksum'
  /** Data that no installed key decrypts, because it has another key or was changed or truncated. */
  | 'undecryptable'
  /** An unencrypted packet or stream, although a key is set. */
  | 'not-encrypted'
  /** An encrypted stream, although no key is set. */
  | 'encrypted'
  /** A wrong, missing or unexpected label. */
  | 'label'
  /** Compressed data that cannot be decompressed. */
  | 'compression'
  /** Too many bytes, parts, nodes or items, before or after decompression; or query filters that take too much work. */
  | 'too-large'
  /** Compound, compressed or relayed messages that are nested too deeply. */
  | 'too-nested'
  /** An address with a wrong length or port 0, or one that no member can have. */
  | 'bad-address'
  /** Protocol versions that are incomplete, or incompatible with the cluster. */
  | 'bad-versions'
  /** A Lamport time that is more than 2³² ahead, or too large to represent. */
  | 'bad-time'
  /** An alive, suspect or dead message with an empty or too long name; or a ping addressed to another node. */
  | 'bad-name'
  /** A message from or about an address outside `allowedCidrs`; or a death report from a node that has no tether to this one. */
  | 'not-allowed'
  /** A response to a query that has ended. */
  | 'late'
  /** A member or a merge that a delegate refused. */
  | 'vetoed'
  /** Streams, relays, members or responses beyond their limit. */
  | 'overload';

export interface Codec {
  /**
   * Encodes a memberlist message for a packet: type byte and body. Throws only for values that the engine never sends.
   */
  encode(message: PacketMessage): Uint8Array;
  /** A Serf message: type byte and body. */
  encodeSerf(message: SerfMessage): Uint8Array;
  /** Reads a Serf message (the payload of a user message). */
  decodeSerf(bytes: Uint8Array): Decoded<SerfMessage>;
  /** How many bytes a delta takes in `catalogue-deltas`, without encoding it. */
  deltaBytes(delta: OwnerDelta): number;
  /** How many bytes a head takes in `catalogue-notice` and `catalogue-pull`. */
  headBytes(head: OwnerHead): number;
  /** How many bytes a catalogue message takes around `items` deltas or heads, type byte included. */
  catalogueFrameBytes(
    kind: 'catalogue-deltas' | 'catalogue-notice' | 'catalogue-pull',
    items: number,
  ): number;
  /** Text as the wire carries it: UTF-8, in which invalid bytes survive a round trip. */
  encodeText(text: string): Uint8Array;
  decodeText(bytes: Uint8Array | null): string;
  /**
   * Formats 4 or 16 address bytes as a string (`undefined` for any other length); the next method does the reverse. The
   * results are shared and must not be modified.
   */
  ipText(bytes: Uint8Array): string | undefined;
  ipBytes(ip: string): Uint8Array;
  /** Joins 1…255 encoded messages of at most 65,535 bytes each into one compound. */
  compound(parts: readonly Uint8Array[]): Uint8Array;
  /** Tags as node meta, magic byte first. */
  encodeTags(tags: Tags): Uint8Array;
  /** A coordinate as the payload of an ack, version byte first. */
  encodeCoordinate(coordinate: Coordinate): Uint8Array;
  /**
   * The coordinate in the payload of an ack, not yet validated; `undefined` for an unknown version
   * of the payload.
   */
  decodeCoordinate(payload: Uint8Array): Coordinate | undefined;
  /**
   * Decodes node meta as tags. Meta without the tags encoding becomes the value of the tag `role`. Equal input gives
   * the same objects.
   */
  readMeta(meta: Uint8Array | null): { readonly bytes: Uint8Array; readonly tags: Tags };
  /** A query filter as the wire carries it. */
  encodeFilter(filter: QueryFilter): Uint8Array;
  /** Whether all filters of a query select a node with this name and these tags. */
  matchesFilters(
    filters: readonly Uint8Array[] | null,
    self: { readonly name: string; readonly tags: Tags },
    budget?: FilterBudget,
  ): boolean;
}

/** The work that regular expressions may still cause, in steps of about 50 ns. Matching subtracts from it. */
export interface FilterBudget {
  steps: number;
  /** The results so far, so that a filter that many queries share is paid for once. */
  readonly results: Map<string, boolean>;
}
