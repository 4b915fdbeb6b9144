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
  /** A packet, a part of one, or a stream with nothing inside. */
  | 'empty'
  /** A message of no type that there is, or in a place where it means nothing. */
  | 'unknown-type'
  /** A field with a value that it cannot have. */
  | 'malformed'
  /** A message that ends early. */
  | 'truncated'
  /** A packet whose CRC-32 is another. */
  | 'checksum'
  /** What no installed key opens: another key, changed, cut off. */
  | 'undecryptable'
  /** A plain packet or stream, although a key is set. */
  | 'not-encrypted'
  /** An encrypted stream, although no key is set. */
  | 'encrypted'
  /** Another label, none, or one where none is expected. */
  | 'label'
  /** Compressed data that cannot be read. */
  | 'compression'
  /** More bytes, parts, nodes or items than the limit, also after decompression. */
  | 'too-large'
  /** Compounds, compressions or relays inside each other. */
  | 'too-nested'
  /** An address of the wrong length, port 0, or where nobody can be. */
  | 'bad-address'
  /** Version vectors that are incomplete, or with which the states cannot be one cluster. */
  | 'bad-versions'
  /** A Lamport time more than 2³² ahead, or beyond what can be counted. */
  | 'bad-time'
  /** An alive, suspect or dead message without a name, or with one that is too long; a ping for somebody else. */
  | 'bad-name'
  /** A message from, or about, an address outside `allowedCidrs`; a stranger's report. */
  | 'not-allowed'
  /** An answer to a query that is over. */
  | 'late'
  /** What a delegate refused. */
  | 'vetoed'
  /** Streams, relays, members or answers beyond their bound. */
  | 'overload';

export interface Codec {
  /** A memberlist message for a packet: type byte and body. Throws only on values that we should never send. */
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
   * The text of 4 or 16 address bytes (`undefined` for any other length), and the reverse. The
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
   * Node meta as tags. Meta that has no encoded tags is the value of the tag `role`. Equal metas
   * give the same objects.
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
