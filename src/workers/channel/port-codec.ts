/**
 * Encodes the engine's messages to the main thread as transferable bytes. The main thread decodes msgpack much faster
 * than a structured clone (docs/internals/adr/0003-worker-thread-and-port.md).
 */

// Import `msgpackr/pack`, because this entry point loads no native code.
import { Packr } from 'msgpackr/pack';

import type { ToHost } from './port-protocol.ts';

/**
 * An encoder or decoder for one end of the message port. Each message is encoded independently, so either end may be
 * replaced at any time.
 */
export class PortCodec<Message = ToHost> {
  readonly #packr = new Packr({
    // Preserves `Uint8Array` values, and the `Error` objects in log entries.
    moreTypes: true,
    // Copy binary fields when decoding. Otherwise a small field would keep the whole message buffer in memory.
    copyBuffers: true,
  });

  /** Returns the encoded bytes in a new buffer, so that the buffer can be transferred to another thread. */
  encode(message: Message): Uint8Array<ArrayBuffer> {
    return new Uint8Array(this.#packr.pack(message));
  }

  decode(bytes: Uint8Array): Message {
    return this.#packr.unpack(bytes) as Message;
  }
}
