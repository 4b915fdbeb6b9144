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

/** Maximum number of facts in a batch that is cloned. A join of a small cluster stays below it. */
const clonedFactsMax = 128;

/**
 * Whether a message is sent as a structured clone instead. For statistics and a few facts, V8 would spend more time
 * on compiling msgpackr and its record readers than the clones take.
 */
export function isCloned(message: ToHost): boolean {
  if (message.kind !== 'batch') return message.kind === 'stats';
  const { checkpoint, registry, facts, notes, messages } = message;
  return (
    checkpoint === undefined &&
    registry === undefined &&
    notes.length + messages.length === 0 &&
    facts.length > 0 &&
    facts.length <= clonedFactsMax &&
    facts.every((fact) => !('meta' in fact) || isWhole(fact.meta))
  );
}

/** A clone of a view would carry its whole buffer along, and a clone of shared memory would stay shared. */
function isWhole({ buffer, length }: Uint8Array): boolean {
  return buffer instanceof ArrayBuffer && buffer.byteLength === length;
}
