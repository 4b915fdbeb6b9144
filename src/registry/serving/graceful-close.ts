/** Closes a server after all its services have drained, so that no request is lost. */

import { nextTick } from '../../system/tasks/next-turn.ts';
import { steadyNow } from '../../system/built-ins/modules.ts';
import { FolkmootError } from '../../model/error.ts';
import { PortSearch } from './port-search.ts';
import type { ServedService, SharedServer } from './served-service.ts';
import { until } from './traffic.ts';
import type { Traffic } from './traffic.ts';

/** What a graceful close needs from one kind of server. */
export interface Closable {
  /** The traffic on each port of the server. */
  traffics(): readonly Traffic[];
  /** Closes the ports. Calls `onClosed` when the last connection has ended. */
  stopAccepting(onClosed: () => void): void;
  /** Called when a service starts to drain. */
  onDrain?(): void;
  /** Ends what `Traffic.cut` does not reach. */
  cut?(): void;
}

/** All services of a server share one of these. */
export class GracefulClose implements SharedServer {
  /** The services that still need the server to stay open. */
  readonly services = new Set<ServedService>();
  readonly portSearch: PortSearch = new PortSearch(this.services);
  readonly #server: Closable;
  #closing: Promise<void> | undefined;

  constructor(server: Closable) {
    this.#server = server;
  }

  /** Whether a call of the server's own close method must go through {@link stopAll}. */
  get isInCharge(): boolean {
    return this.services.size > 0 || this.#closing !== undefined;
  }

  draining(): void {
    this.#server.onDrain?.();
    // HTTP keep-alive stays on until all services are draining.
    if (!this.#areAllDraining) return;
    for (const traffic of this.#server.traffics()) traffic.draining();
  }

  async quiet(maxMs: number, deadline: AbortSignal): Promise<void> {
    const endsAt = steadyNow() + maxMs;
    const isQuiet = (): boolean => this.#server.traffics().every((traffic) => traffic.isQuiet);
    await until(() => isQuiet() || steadyNow() >= endsAt, deadline);
  }

  async release(service: ServedService, deadline: AbortSignal): Promise<void> {
    this.services.delete(service);
    if (this.services.size > 0) {
      // A service that came during the drain keeps the server open.
      if (!this.#areAllDraining) for (const traffic of this.#server.traffics()) traffic.serving();
      return;
    }
    const closing = (this.#closing ??= this.#close(deadline));
    await closing.finally(() => {
      if (this.#closing === closing) this.#closing = undefined;
    });
  }

  /** Called when the server is told to listen. An earlier close does not cover the new port. */
  reopened(): void {
    this.#closing = undefined;
    for (const service of this.services) service.resume();
  }

  /** Stops all services, and calls `onStopped` when the server has closed. */
  stopAll(onStopped: (() => void) | undefined, deadline?: AbortSignal): void {
    const stops = Array.from(this.services, (service) => service.closeBy(deadline));
    // The service that began the close logs its error.
    void Promise.allSettled([...stops, this.#closing]).then(() => {
      // Use `nextTick`, so that an error in the callback becomes an uncaught exception, as with Node's own `close()`.
      return typeof onStopped === 'function' ? nextTick(onStopped) : undefined;
    });
  }

  get #areAllDraining(): boolean {
    return this.services.values().every(({ isDraining }) => isDraining);
  }

  async #close(deadline: AbortSignal): Promise<void> {
    const traffics = this.#server.traffics();
    for (const traffic of traffics) traffic.draining();
    await Promise.all(traffics.map((traffic) => traffic.acceptWaiting(deadline)));
    let isClosed = false;
    this.#server.stopAccepting(() => (isClosed = true));
    const closedAt = steadyNow();
    await until(() => {
      for (const traffic of traffics) traffic.closeIdle(closedAt);
      return isClosed;
    }, deadline);
    if (!isClosed) this.#cutOff(traffics);
  }

  #cutOff(traffics: readonly Traffic[]): void {
    const running = traffics.reduce((sum, traffic) => sum + traffic.running, 0);
    this.#server.cut?.();
    for (const traffic of traffics) traffic.cut();
    if (running === 0) return;
    const message = `The time for stopping is over; requests or connections that were cut off: ${running}. End long ones when the signal of serve's result is aborted, also those that begin afterwards: call events.addAbortListener in each. Or give a longer timeoutMs.`;
    throw new FolkmootError('ERR_TIMEOUT', message, { running });
  }
}
