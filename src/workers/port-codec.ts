/**
 * Encodes the messages from the engine to the main thread as transferable bytes. Uses msgpackr, because
 * decoding with it costs the main thread a fraction of a structured clone
 * (docs/internals/adr/0003-worker-thread-and-port.md).
 */

// This entry point of the package loads no native code.
import { Packr } from 'msgpackr/pack';

import type { ToHost } from './port-protocol.ts';

/**
 * An encoder or decoder for one end of the port. Messages do not depend on earlier ones, so either end may be
 * replaced at any time.
 */
export class PortCodec<Message = ToHost> {
  readonly #packr = new Packr({
    // Preserves `Uint8Array`s, and errors in log entries.
    moreTypes: true,
    // Without a copy, the few bytes of a member's meta would keep the whole message in memory.
    copyBuffers: true,
  });

  /** Returns bytes in a buffer of their own, which can be transferred. */
  encode(message: Message): Uint8Array<ArrayBuffer> {
    return new Uint8Array(this.#packr.pack(message));
  }

  decode(bytes: Uint8Array): Message {
    return this.#packr.unpack(bytes) as Message;
  }
}
