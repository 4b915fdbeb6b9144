/** The interface for encoding and decoding messages. `wire/` implements it, so the engine never parses bytes. */

import type { Coordinate } from '../coordinates/coordinate.ts';
import type { OwnerDelta, OwnerHead } from '../model/messages/catalogue-message.ts';
import type { PacketMessage } from '../model/messages/message.ts';
import type { QueryFilter, SerfMessage } from '../model/messages/serf-message.ts';
import type { Tags } from '../model/members/member.ts';

/** The result of decoding untrusted bytes: either a value, or the reason why the bytes are invalid. */
export type Decoded<T> =
  { readonly ok: true; readonly value: T } | { readonly ok: false; readonly reason: DropReason };

/** The reasons for dropping data from the network. Each reason has a counter in `stats()`. */
export type DropReason =
  /** An empty packet, packet part or stream. */
  | 'empty'
  /** A message of an unknown type, or of a type that is not allowed where it appeared. */
  | 'unknown-type'
  /** A message with an invalid value in a field. */
  | 'malformed'
  /** A message that ends early. */
  | 'truncated'
  /** A packet with a wrong CRC-32. */
  | 'checksum'
  /** Data that no installed key can decrypt. The sender used another key, or the data was modified or truncated. */
  | 'undecryptable'
  /** A packet or stream that is unencrypted, although this node has an encryption key. */
  | 'not-encrypted'
  /** A stream that is encrypted, although this node has no encryption key. */
  | 'encrypted'
  /** A wrong, missing or unexpected label. */
  | 'label'
  /** Compressed data that cannot be decompressed. */
  | 'compression'
  /** Too many bytes, parts, nodes or items (before or after decompression), or a query filter that is too slow. */
  | 'too-large'
  /** Compound, compressed or relayed messages that are nested too deeply. */
  | 'too-nested'
  /** An invalid address: its length is wrong, its port is 0, or a member cannot have this address. */
  | 'bad-address'
  /** Protocol versions that are incomplete, or incompatible with the cluster. */
  | 'bad-versions'
  /** A Lamport time that is more than 2³² ahead of the local clock, or too large to represent. */
  | 'bad-time'
  /** An alive, suspect or dead message whose name is empty or too long. Also a ping for another node. */
  | 'bad-name'
  /**
   * A message from or about an address outside `allowedCidrs`. Also a report that a process has died, if the sender of
   * the report has no tether to this node.
   */
  | 'not-allowed'
  /** A response to a query that has ended. */
  | 'late'
  /** A member or a remote member list that a delegate has refused. */
  | 'vetoed'
  /** Too many streams, relayed probes, members or responses. */
  | 'overload';

/** Encodes and decodes messages for the engine. */
export interface Codec {
  /** Encodes a memberlist message as a type byte and a body. Never throws for a message that the engine builds. */
  encode(message: PacketMessage): Uint8Array;
  /** Encodes a Serf message as a type byte and a body. */
  encodeSerf(message: SerfMessage): Uint8Array;
  /** Wraps an encoded Serf message in a memberlist user message. */
  userMessage(this: void, payload: Uint8Array): Uint8Array;
  /** Reads a Serf message (the payload of a user message). */
  decodeSerf(bytes: Uint8Array): Decoded<SerfMessage>;
  /** Computes the encoded size of a delta without encoding the delta. */
  deltaBytes(delta: OwnerDelta): number;
  /** The encoded size of `head` (the version of one member's services) inside a catalogue message. */
  headBytes(head: OwnerHead): number;
  /** The overhead in bytes of a catalogue message with `items` entries: all bytes except the entries themselves. */
  catalogueFrameBytes(
    kind: 'catalogue-deltas' | 'catalogue-notice' | 'catalogue-pull',
    items: number,
  ): number;
  /** Encodes text as UTF-8. If `decodeText` made the text from invalid UTF-8, the original bytes are restored. */
  encodeText(text: string): Uint8Array;
  decodeText(bytes: Uint8Array | null): string;
  /**
   * `ipText` formats a 4-byte or 16-byte address as a string, and returns `undefined` for any other length. `ipBytes`
   * does the reverse. The arrays that `ipBytes` returns are shared, so callers must not modify them.
   */
  ipText(bytes: Uint8Array): string | undefined;
  ipBytes(ip: string): Uint8Array;
  /** Joins 1 to 255 encoded messages into one compound message. The size limit for each part is 65,535 bytes. */
  compound(parts: readonly Uint8Array[]): Uint8Array;
  /** Encodes tags as node metadata. The first byte is the magic byte that marks the metadata as tags. */
  encodeTags(tags: Tags): Uint8Array;
  /** Encodes a network coordinate as the payload of an ack. The first byte is the version of the payload format. */
  encodeCoordinate(coordinate: Coordinate): Uint8Array;
  /** Decodes the coordinate in an ack, without validating it. Returns `undefined` for an unknown payload version. */
  decodeCoordinate(payload: Uint8Array): Coordinate | undefined;
  /**
   * Decodes node metadata as tags. Metadata that is not encoded as tags becomes the value of the tag `role`. Results
   * are cached, so equal metadata yields the same objects.
   */
  readMeta(meta: Uint8Array | null): { readonly bytes: Uint8Array; readonly tags: Tags };
  encodeFilter(filter: QueryFilter): Uint8Array;
  /** Whether all filters of a query select a node with this name and these tags. */
  matchesFilters(
    filters: readonly Uint8Array[] | null,
    self: { readonly name: string; readonly tags: Tags },
    budget?: FilterBudget,
  ): boolean;
}

/** The remaining CPU budget for the regular expressions in query filters. It is counted in steps of about 50 ns. */
export interface FilterBudget {
  steps: number;
  /** Caches the result of each filter. Queries with the same filter then need only one evaluation. */
  readonly results: Map<string, boolean>;
}
