/**
 * A cache that lets simulated nodes skip repeated encoding and decoding of the same bytes. Each `alive`, `suspect` or
 * `dead` message is encoded and decoded only once. A compound message is passed as a list of parts, and only its length
 * is computed. A push/pull message is encoded to get its length, but never decoded. A test verifies that simulations
 * give the same results with and without this cache.
 */

import type { Codec, Decoded } from '../../core/codec.ts';
import type {
  Alive,
  PacketMessage,
  PushPull,
  StreamMessage,
} from '../../model/messages/message.ts';
import type { SerfMessage } from '../../model/messages/serf-message.ts';
import { sameBytes } from '../../utils/bytes.ts';
import { codec as wireCodec } from '../../wire/codec.ts';
import { readPacketMessage } from '../../wire/memberlist-reader.ts';
import { messageTypes } from '../../wire/message-types.ts';
import type { NodeMeta } from '../../wire/meta-cache.ts';
import type { OpenedPacket } from '../../wire/packet.ts';

/** Maximum number of cached messages. When the cache is full, it is cleared. */
export const sharedMessagesMax = 262_144;

/** The size of the dummy buffer that simulated nodes send in place of an encoded compound message. */
const blankBytes = 65_536;

const checksumBytes = 5;

/** The size of a packet that contains this message, without encryption, compression or label. */
export function plainPacketBytes(message: Uint8Array, checksum: boolean): number {
  return message.length + (checksum ? checksumBytes : 0);
}

/** The header size of a compound message: a type byte and a count byte. A two-byte length for each part follows. */
const compoundHeaderBytes = 2;
const compoundLengthBytes = 2;

/** The message types to cache. Caching them helps, because many nodes forward such messages unchanged. */
const nodeMessageTypes: ReadonlySet<number | undefined> = new Set([
  messageTypes.alive,
  messageTypes.suspect,
  messageTypes.dead,
]);

/** A cached user message, keyed by the hash of its bytes. A new message with the same hash replaces the old one. */
interface SharedUser {
  readonly bytes: Uint8Array;
  readonly message: PacketMessage;
}

/** A dummy buffer is as long as the encoded compound message. An engine can send one buffer to several members. */
interface DummyCompound extends Uint8Array {
  readonly parts: readonly Uint8Array[];
}

interface SharedAlive {
  readonly alive: Alive;
  readonly bytes: Uint8Array;
}

export class SharedWire {
  /**
   * The codec that simulated engines use. Instead of encoding a compound message, it returns a dummy buffer of the same
   * length. Pass that buffer to {@link SharedWire.partsOf} to get the message's parts.
   */
  readonly codec: Codec;
  readonly #blank = new Uint8Array(blankBytes);
  /** The most recently encoded `alive` message about each node, keyed by node name. */
  readonly #alive = new Map<string, SharedAlive>();
  readonly #bytesOf = new WeakMap<PacketMessage, Uint8Array>();
  /** Maps the payload of a user message to the encoding of the whole message. */
  readonly #wrapped = new WeakMap<Uint8Array, Uint8Array>();
  readonly #messages = new WeakMap<Uint8Array, PacketMessage>();
  readonly #metas = new WeakMap<Uint8Array, NodeMeta>();
  readonly #users = new Map<number, SharedUser>();
  readonly #serf = new WeakMap<Uint8Array, Decoded<SerfMessage>>();
  /** Maps the bytes of a stream to the push/pull message that they encode. */
  readonly #pushPulls = new WeakMap<Uint8Array, PushPull>();

  constructor() {
    this.codec = {
      ...wireCodec,
      encode: (message) => this.#encode(message),
      encodeSerf: (message) => this.#encodeSerf(message),
      decodeSerf: (bytes) => this.#decodeSerf(bytes),
      readMeta: (meta) => this.#readMeta(meta),
      compound: (parts) => this.#compound(parts),
    };
  }

  /**
   * Returns the parts of a compound message, given the dummy buffer that {@link SharedWire.codec} returned for it.
   * Returns `undefined` if the argument is not a dummy buffer.
   */
  partsOf(message: Uint8Array): readonly Uint8Array[] | undefined {
    return (message as Partial<DummyCompound>).parts;
  }

  /** Decodes the parts of a compound message. Throws on an invalid part, which only an engine bug can produce. */
  open(parts: readonly Uint8Array[]): OpenedPacket {
    return { messages: parts.map((part) => this.#read(part)), drops: [] };
  }

  /**
   * Caches a stream message, so that the receiver can skip decoding it. Only push/pull messages are cached, because the
   * other kinds are cheap to decode.
   */
  written(bytes: Uint8Array, message: StreamMessage): void {
    if (message.kind === 'push-pull') this.#pushPulls.set(bytes, message);
  }

  /** Returns the cached push/pull message for these bytes, or `undefined` if the bytes have to be decoded. */
  pushPullIn(bytes: Uint8Array): PushPull | undefined {
    return this.#pushPulls.get(bytes);
  }

  #encode(message: PacketMessage): Uint8Array {
    const known =
      message.kind === 'user' ? this.#wrapped.get(message.payload) : this.#bytesOf.get(message);
    if (known !== undefined) return known;
    if (message.kind !== 'alive') return wireCodec.encode(message);
    const last = this.#alive.get(message.node);
    if (last !== undefined && isSameAlive(last.alive, message)) return last.bytes;
    const bytes = wireCodec.encode(message);
    if (this.#alive.size >= sharedMessagesMax) this.#alive.clear();
    this.#alive.set(message.node, { alive: message, bytes });
    return bytes;
  }

  #compound(parts: readonly Uint8Array[]): DummyCompound {
    let length = compoundHeaderBytes + compoundLengthBytes * parts.length;
    for (const part of parts) length += part.length;
    return Object.assign(this.#blank.subarray(0, length), { parts });
  }

  #read(part: Uint8Array): PacketMessage {
    const known = this.#messages.get(part);
    if (known !== undefined) return known;
    if (part[0] === messageTypes.user) return this.#readUser(part);
    if (!nodeMessageTypes.has(part[0])) return readPacketMessage(part, 0, part.length);
    const message = readPacketMessage(part, 0, part.length);
    this.#messages.set(part, message);
    this.#bytesOf.set(message, part);
    return message;
  }

  #readUser(part: Uint8Array): PacketMessage {
    const hash = hashOf(part);
    const known = this.#users.get(hash);
    if (known !== undefined && sameBytes(known.bytes, part)) return known.message;
    const message = readPacketMessage(part, 0, part.length);
    if (this.#users.size >= sharedMessagesMax) this.#users.clear();
    this.#users.set(hash, { bytes: part, message });
    if (message.kind === 'user') {
      this.#messages.set(part, message);
      this.#wrapped.set(message.payload, part);
      this.#serf.set(message.payload, wireCodec.decodeSerf(message.payload));
    }
    return message;
  }

  #readMeta(meta: Uint8Array | null): NodeMeta {
    if (meta === null) return wireCodec.readMeta(meta);
    const known = this.#metas.get(meta);
    if (known !== undefined) return known;
    const read = wireCodec.readMeta(meta);
    this.#metas.set(meta, read);
    return read;
  }

  #encodeSerf(message: SerfMessage): Uint8Array {
    const bytes = wireCodec.encodeSerf(message);
    if (message.kind === 'serf-state') this.#serf.set(bytes, { ok: true, value: message });
    return bytes;
  }

  #decodeSerf(bytes: Uint8Array): Decoded<SerfMessage> {
    return this.#serf.get(bytes) ?? wireCodec.decodeSerf(bytes);
  }
}

function hashOf(bytes: Uint8Array): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < bytes.length; at += 1)
    hash = Math.imul(hash ^ (bytes[at] as number), 0x01000193);
  return hash;
}

function isSameAlive(one: Alive, other: Alive): boolean {
  return (
    one.incarnation === other.incarnation &&
    one.port === other.port &&
    // `null` and an empty array are encoded differently.
    (one.meta === null) === (other.meta === null) &&
    sameBytes(one.address, other.address) &&
    sameBytes(one.meta, other.meta) &&
    sameBytes(one.versions, other.versions)
  );
}
