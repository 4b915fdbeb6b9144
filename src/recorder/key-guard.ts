/**
 * Keeps encryption keys out of recordings. A recording holds the engine's inputs, and these include Serf's key
 * management queries, which carry keys. The guard replaces each key with a dummy value of the same length. The same key
 * always gets the same dummy value, so that a replay behaves like the original run.
 */

import { createHmac, randomBytes } from 'node:crypto';

import type { Codec } from '../core/codec.ts';
import type { Input } from '../core/input.ts';
import { BoundedMap } from '../utils/bounded-map.ts';
import type { PacketMessage, StreamMessage } from '../model/messages/message.ts';
import { isKeyQuery, serfTypes } from '../wire/message-types.ts';

/** Maximum number of encryption keys to hide in recordings. Beyond this limit, the oldest key is forgotten. */
export const guardedKeysMax = 256;

/** Minimum length of the keys that the guard hides. A shorter key would often match unrelated data by chance. */
const keyBytesMin = 8;

interface Secret {
  readonly bytes: Buffer;
  readonly substitute: Buffer;
}

export class KeyGuard {
  readonly #codec: Codec;
  /** A secret salt for the dummy values. Without it, an attacker could use a recording to verify a guessed key. */
  readonly #salt = randomBytes(32);
  /**
   * The byte strings to hide, indexed by their base64 encoding. Each encryption key is stored twice, because the key
   * can appear as raw bytes or as base64 text.
   */
  readonly #secrets = new BoundedMap<string, Secret>(2 * guardedKeysMax);

  constructor(codec: Codec) {
    this.#codec = codec;
  }

  /** Remembers an encryption key, so that recordings hide it. Both its raw bytes and its base64 text are hidden. */
  learn(key: Uint8Array): void {
    if (key.length < keyBytesMin) return;
    const substitute = this.#substitute(key);
    this.#remember(Buffer.from(key), substitute);
    const text = Buffer.from(key).toString('base64');
    this.#remember(Buffer.from(text), Buffer.from(substitute.toString('base64')));
  }

  /** Returns a copy of `bytes` in which known encryption keys are hidden. If no key is found, returns `bytes`. */
  bytes<T extends Uint8Array>(bytes: T): T | Buffer {
    let copy: Buffer | undefined;
    for (const { bytes: secret, substitute } of this.#secrets.values()) {
      const text = copy ?? Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
      for (let at = text.indexOf(secret); at >= 0; at = text.indexOf(secret, at + secret.length)) {
        copy ??= Buffer.from(bytes);
        substitute.copy(copy, at);
      }
    }
    return copy ?? bytes;
  }

  /** Like {@link KeyGuard.bytes}, but for a string. */
  text(text: string): string {
    if (this.#secrets.size === 0 || text.length < keyBytesMin) return text;
    const bytes = Buffer.from(text);
    const guarded = this.bytes(bytes);
    return guarded === bytes ? text : guarded.toString();
  }

  /**
   * Looks for encryption keys in an engine input. Remembers the keys, so that {@link KeyGuard.bytes} can replace them.
   * Returns the input to record. An undecodable payload is replaced with zeros if the payload might contain keys.
   */
  inspect(input: Input): Input {
    switch (input.kind) {
      case 'packet':
        return { ...input, messages: input.messages.map((message) => this.#message(message)) };
      case 'stream-request':
      case 'exchange-replied':
        return { ...input, message: this.#message(input.message) };
      case 'command':
        if (input.command.kind === 'keys') this.learn(input.command.key);
        return input;
      case 'start':
      case 'timer':
      case 'exchange-failed':
      case 'tether-closed':
      case 'verdict':
      case 'check-outputs':
      case 'paused':
        return input;
      default:
        return input satisfies never;
    }
  }

  #message<T extends PacketMessage | StreamMessage>(message: T): T {
    if (message.kind !== 'user' || !mayCarryKeys(message.payload)) return message;
    return { ...message, payload: this.#serf(message.payload) };
  }

  #serf(payload: Uint8Array): Uint8Array {
    const decoded = this.#codec.decodeSerf(payload);
    if (!decoded.ok) return replaced(payload, payload.subarray(1));
    const message = decoded.value;
    if (message.kind === 'query' && isKeyQuery(message.name)) {
      return this.#carried(payload, message.payload);
    }
    if (message.kind === 'query-response' && message.payload?.[0] === serfTypes.keyResponse) {
      return this.#carried(payload, message.payload);
    }
    if (message.kind === 'relay' && mayCarryKeys(message.message)) {
      return replaced(payload, message.message, this.#serf(message.message));
    }
    return payload;
  }

  #carried(payload: Uint8Array, carried: Uint8Array | null): Uint8Array {
    if (carried === null) return payload;
    const decoded = this.#codec.decodeSerf(carried);
    if (!decoded.ok) return replaced(payload, carried);
    if (decoded.value.kind === 'key-request') {
      if (decoded.value.key !== null) this.learn(decoded.value.key);
    } else if (decoded.value.kind === 'key-response') {
      const { keys, primaryKey } = decoded.value;
      for (const text of [...(keys ?? []), primaryKey]) this.#learnText(text);
    }
    return payload;
  }

  #learnText(text: string): void {
    const key = Buffer.from(text, 'base64');
    if (key.toString('base64') === text) return this.learn(key);
    // `text` is not canonical base64, and `learn` would hide only the canonical form. So hide `text` as it is.
    const bytes = Buffer.from(text);
    if (bytes.length >= keyBytesMin) this.#remember(bytes, this.#substitute(bytes));
  }

  #substitute(secret: Uint8Array): Buffer {
    const blocks: Buffer[] = [];
    for (let length = 0; length < secret.length; length += 32) {
      const block = createHmac('sha256', this.#salt).update(`${length}/`).update(secret).digest();
      blocks.push(block);
    }
    return Buffer.concat(blocks, secret.length);
  }

  #remember(bytes: Buffer, substitute: Buffer): void {
    const id = bytes.toString('base64');
    if (this.#secrets.has(id)) return;
    this.#secrets.set(id, { bytes, substitute });
  }
}

const carriers: ReadonlySet<number | undefined> = new Set([
  serfTypes.query,
  serfTypes.queryResponse,
  serfTypes.relay,
]);

function mayCarryKeys(payload: Uint8Array): boolean {
  return carriers.has(payload[0]);
}

/**
 * Returns a copy of `bytes` in which `other` replaces `part`. `other` must have the same length as `part`. By default,
 * `other` consists of zeros.
 */
function replaced(
  bytes: Uint8Array,
  part: Uint8Array,
  other: Uint8Array = new Uint8Array(part.length),
): Uint8Array {
  const copy = Buffer.from(bytes);
  const at = copy.indexOf(part);
  if (at >= 0) copy.set(other, at);
  return copy;
}
