/**
 * Manages tethers. A tether is an idle connection to a peer, and it breaks when the peer's process ends. The only data
 * ever sent on a tether is a single farewell byte.
 */

import type { Input } from '../core/input.ts';
import type { Connection, ConnectionListener } from './transport.ts';

/** The byte that is sent before an idle connection is closed on purpose. A close without it means the process died. */
const farewell = Uint8Array.of(0);

export class TetherKeeper {
  /** The idle connections (tethers), keyed by tether id. The engine limits their number. */
  readonly #held = new Map<number, Connection>();
  readonly #report: (input: Extract<Input, { kind: 'tether-closed' }>) => void;

  constructor(report: (input: Extract<Input, { kind: 'tether-closed' }>) => void) {
    this.#report = report;
  }

  /** Keeps a connection open as a tether, to detect the peer's death. Returns the listener for its further events. */
  hold(tether: number, connection: Connection): ConnectionListener {
    this.#held.set(tether, connection);
    connection.keepAlive();
    let hasParted = false;
    return {
      data: () => {
        hasParted = true;
      },
      ended: () => connection.destroy(),
      closed: () => {
        if (this.#held.delete(tether)) this.#report({ kind: 'tether-closed', tether, hasParted });
      },
    };
  }

  /** Reports that the connection for this tether id was closed before it could be kept. */
  lost(tether: number): void {
    this.#report({ kind: 'tether-closed', tether, hasParted: false });
  }

  /**
   * Tells all connected peers that the coming close is intentional. Call this when the thread ends but its process
   * lives on. The writes are synchronous, so this can be the thread's last action.
   */
  farewell(): void {
    for (const connection of this.#held.values()) connection.write(farewell);
  }

  /** Closes a tether (an idle connection), after telling the peer that the close is intentional. */
  release(tether: number): void {
    const connection = this.#held.get(tether);
    this.#held.delete(tether);
    connection?.write(farewell);
    connection?.end();
  }
}
