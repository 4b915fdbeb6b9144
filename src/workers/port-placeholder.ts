/**
 * Keeps a node's port open while its engine restarts. If connections were refused, peers would conclude that the
 * process is dead. With the port open, peers mark the node as dead only if SWIM probes fail.
 */

import type { Address } from '../model/address.ts';
import type { Transport, TransportListener } from './transport.ts';

/** A transport listener that ignores packets, and closes incoming streams at once. */
const silence: TransportListener = { packet: () => undefined, accepted: () => undefined };

export class PortPlaceholder {
  readonly #create: () => Promise<Transport>;
  /** The transport that holds the port. The promise resolves with `undefined` if the port was not available. */
  #listening: Promise<Transport | undefined> | undefined;

  constructor(create: () => Promise<Transport>) {
    this.#create = create;
  }

  /** Opens the port, unless it is open already. */
  keep(port: Address): void {
    this.#listening ??= this.#listen(port);
  }

  /** Closes the port. Resolves when the port is free. */
  async release(): Promise<void> {
    const listening = this.#listening;
    this.#listening = undefined;
    await (await listening)?.close();
  }

  async #listen(port: Address): Promise<Transport | undefined> {
    try {
      const transport = await this.#create();
      transport.unref();
      await transport.open(port, silence);
      return transport;
    } catch {
      return undefined; // Another process took the port. The next engine will report the bind error.
    }
  }
}
