/** Encodes the engine's messages for the main thread. docs/internals/adr/0003-worker-thread-and-port.md has the reasons. */

// Import `msgpackr/pack`, because this entry point loads no native code.
import { Packr } from 'msgpackr/pack';

import { protectText, restoreText } from './exact-text.ts';
import { packEvents, unpackEvents } from './packed-events.ts';
import type { PackedEvents } from './packed-events.ts';
import type { Batch, ToHost } from './port-protocol.ts';

/** An encoder or decoder for one end of a message port or of a shared node's socket. */
export class PortCodec<Message = ToHost> {
  readonly #packr: Packr;

  /**
   * With `sequential`, the keys of an object are sent only the first time, so one decoder must read all messages in
   * order. Without it, each message stands alone, as the protocol of a shared node's socket demands.
   */
  constructor({ sequential = false } = {}) {
    this.#packr = new Packr({
      sequential,
      // Preserves `Uint8Array` values, and the `Error` objects in log entries.
      moreTypes: true,
      // Copy binary fields when decoding. Otherwise a small field would keep the whole message buffer in memory.
      copyBuffers: true,
    });
  }

  /** Returns the encoded bytes in a new buffer, because `postMessage` would copy all of msgpackr's buffer. */
  encode(message: Message): Uint8Array<ArrayBuffer> {
    return new Uint8Array(this.#packr.pack(message));
  }

  decode(bytes: Uint8Array): Message {
    return this.#packr.unpack(bytes) as Message;
  }
}

/** What the engine's thread passes to `postMessage`. */
export type PostedMessage = Uint8Array | PackedEvents;

/** One end of the port of the engine's thread. Both ends run the same release, so their format is free to change. */
export class ThreadCodec {
  readonly #codec = new PortCodec<[message: unknown, registry?: Batch['registry']]>({
    sequential: true,
  });

  encode(message: ToHost): PostedMessage {
    if (message.kind !== 'batch') return this.#codec.encode([protectText(message)]);
    const events = packEvents(message);
    if (events !== undefined) return events;
    // The catalogue's names go into URLs and the keys of other stores, which need valid UTF-8.
    return this.#codec.encode([protectText({ ...message, registry: undefined }), message.registry]);
  }

  decode(posted: PostedMessage): ToHost {
    if (Array.isArray(posted)) return unpackEvents(posted);
    const [sent, registry] = this.#codec.decode(posted);
    const message = restoreText(sent as object) as ToHost;
    return message.kind === 'batch' ? { ...message, registry } : message;
  }
}
