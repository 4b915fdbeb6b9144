/**
 * Keeps a node's port open while its engine restarts. If connections were refused, peers would conclude that the
 * process is dead. With the port open, peers mark the node as dead only if SWIM probes fail.
 */

import type { Address } from '../../model/addresses/address.ts';
import type { Transport, TransportListener } from './transport.ts';

/** A transport listener that ignores packets, and closes incoming streams at once. */
const silence: TransportListener = { packet: () => undefined, accepted: () => undefined };

export class PortPlaceholder {
  readonly #create: () => Promise<Transport>;
  readonly #holdMs: number;
  /** The transport that holds the port. The promise resolves with `undefined` if the port was not available. */
  #listening: Promise<Transport | undefined> | undefined;
  #expiresAt = 0;

  /** `holdMs` is the time from the opening of the port until {@link expired} resolves. */
  constructor(create: () => Promise<Transport>, holdMs = 0) {
    this.#create = create;
    this.#holdMs = holdMs;
  }

  /** Opens the port, unless it is open already. */
  keep(port: Address): void {
    this.#listening ??= this.#listen(port);
  }

  /** Resolves when the port has been open for `holdMs`. Resolves at once if the port could not be opened. */
  async expired(): Promise<void> {
    await this.#listening;
    const leftMs = this.#expiresAt - performance.now();
    if (leftMs > 0) await new Promise((resolve) => setTimeout(resolve, leftMs).unref());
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
      this.#expiresAt = performance.now() + this.#holdMs;
      return transport;
    } catch {
      return undefined; // Another process took the port. The next engine will report the bind error.
    }
  }
}
