/**
 * Manages tethers. A tether is an idle TCP connection that is kept open to detect the end of the peer's process. A
 * tether carries no data, except for one byte, the close notice, which announces an intentional close.
 */

import type { Input } from '../../core/input.ts';
import type { Connection, ConnectionListener } from './transport.ts';

/** The byte that announces an intentional close. If a connection closes without this byte, the peer's process died. */
export const closeNotice = Uint8Array.of(0);

export class TetherKeeper {
  /** The open tethers, by tether id. The engine limits how many there are. */
  readonly #connections = new Map<number, Connection>();
  readonly #report: (input: Extract<Input, { kind: 'tether-closed' }>) => void;

  constructor(report: (input: Extract<Input, { kind: 'tether-closed' }>) => void) {
    this.#report = report;
  }

  /**
   * Keeps a connection open to detect the peer's death. Returns the listener for the connection's later events.
   * `hasEarlyNotice` is true if the close notice arrived together with the peer's ping or ack.
   */
  hold(tether: number, connection: Connection, hasEarlyNotice: boolean): ConnectionListener {
    this.#connections.set(tether, connection);
    connection.keepAlive();
    let hasParted = hasEarlyNotice;
    let isClean = false;
    return {
      data: () => {
        hasParted = true;
      },
      ended: () => {
        isClean = true;
        connection.destroy();
      },
      closed: () => {
        if (this.#connections.delete(tether))
          this.#report({ kind: 'tether-closed', tether, hasParted, isClean });
      },
    };
  }

  /** Tells the engine that a tether is lost. Call this if the connection closed before {@link hold} was called. */
  lost(tether: number): void {
    this.#report({ kind: 'tether-closed', tether, hasParted: false });
  }

  /**
   * Tells all connected peers that the connections are about to close on purpose. Call this when the thread ends but
   * the process keeps running. The writes are synchronous, so the thread may exit right afterwards.
   */
  announceClose(): void {
    for (const connection of this.#connections.values()) connection.write(closeNotice);
  }

  /** Closes a tether, after telling the peer that the close is intentional. */
  release(tether: number): void {
    const connection = this.#connections.get(tether);
    this.#connections.delete(tether);
    connection?.write(closeNotice);
    connection?.end();
  }
}
