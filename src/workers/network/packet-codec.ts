/**
 * Encodes and decodes the packets of a node. A first round sends the same packet to several members, and each member
 * gets the same packet from several nodes. So the last packet in each direction is kept.
 */

import { openPacket, sealPacket } from '../../wire/packet.ts';
import type { OpenedPacket } from '../../wire/packet.ts';
import type { Security } from '../../wire/security.ts';

export class PacketCodec {
  readonly #security: Security;
  readonly #compressedBytesMin: number;
  #sealed: { message: Uint8Array; checksum: boolean; packet: Uint8Array } | undefined;
  #opened: { packet: Uint8Array; content: OpenedPacket } | undefined;

  constructor(security: Security, compressedBytesMin: number) {
    this.#security = security;
    this.#compressedBytesMin = compressedBytesMin;
  }

  seal(message: Uint8Array, checksum: boolean): Uint8Array {
    if (this.#sealed?.message !== message || this.#sealed.checksum !== checksum) {
      const compression = message.length >= this.#compressedBytesMin;
      const packet = sealPacket(message, { security: this.#security, compression, checksum });
      this.#sealed = { message, checksum, packet };
    }
    return this.#sealed.packet;
  }

  /** Call this after each engine step, because the next step can change the keys. */
  forgetSealed(): void {
    this.#sealed = undefined;
  }

  open(packet: Uint8Array): OpenedPacket {
    // Encrypted copies differ anyway, and each of them must be checked against the current keys.
    if (this.#security.keyring !== undefined) return openPacket(packet, this.#security);
    if (this.#opened === undefined || Buffer.compare(this.#opened.packet, packet) !== 0) {
      this.#opened = { packet, content: openPacket(packet, this.#security) };
    }
    return this.#opened.content;
  }
}
