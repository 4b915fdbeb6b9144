/**
 * Keeps encryption keys out of recordings, although key queries carry them through the engine. Each key is always
 * replaced by the same placeholder of equal length, so that a replay behaves like the original run.
 */

import { createHmac, randomBytes } from 'node:crypto';

import type { Codec } from '../../core/codec.ts';
import type { Input } from '../../core/input.ts';
import type { PacketMessage, StreamMessage } from '../../model/message.ts';
import { isKeyQuery, serfTypes } from '../../wire/message-types.ts';

/** Maximum number of keys remembered. Beyond that the oldest is forgotten, until it is seen again. */
export const guardedKeysMax = 256;

/** Shorter values are not treated as keys, because they would often match by chance. */
const keyBytesMin = 8;

interface Secret {
  readonly bytes: Buffer;
  readonly substitute: Buffer;
}

export class KeyGuard {
  readonly #codec: Codec;
  /** A secret salt that is never recorded, so that nobody can test guessed keys against the placeholders. */
  readonly #salt = randomBytes(32);
  /** Each key as raw bytes and as a base64 string. Both forms are indexed by their own base64 encoding. */
  readonly #secrets = new Map<string, Secret>();

  constructor(codec: Codec) {
    this.#codec = codec;
  }

  /** Remembers a key, so that it and its base64 text are replaced from now on. */
  learn(key: Uint8Array): void {
    if (key.length < keyBytesMin) return;
    const substitute = this.#substitute(key);
    this.#remember(Buffer.from(key), substitute);
    const text = Buffer.from(key).toString('base64');
    this.#remember(Buffer.from(text), Buffer.from(substitute.toString('base64')));
  }

  /** Replaces known keys by their placeholders, in a copy. Returns `bytes` itself if it contains no known key. */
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
   * Remembers the keys in an input. Returns the input to record, in which {@link KeyGuard.bytes} still has to
   * replace the keys. If a message may carry keys but cannot be read, its payload is zeroed.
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
    // The text is not canonical base64, so the encoded key would not match it; remember the text itself.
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
    if (this.#secrets.size >= 2 * guardedKeysMax) {
      for (const oldest of this.#secrets.keys()) {
        this.#secrets.delete(oldest);
        break;
      }
    }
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

/** Replaces `part` of the bytes by `other`, which has the same length and is zero by default. */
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
