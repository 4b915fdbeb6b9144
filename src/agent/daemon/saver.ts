/**
 * Schedules the writes of a file. `now()` writes at once. `soon()` waits up to a second, and is meant for frequent
 * changes such as renewals of TTL checks. A failed write is retried after a second.
 */

import { setImmediate as nextTurn } from 'node:timers/promises';

import { errorMessage } from '../../model/error-message.ts';
import type { NodeLogger } from '../../node/logger.ts';

const lazyWriteMs = 1_000;

export class Saver {
  readonly #path: string;
  readonly #write: () => void;
  readonly #log: NodeLogger;
  #next: Promise<void> | undefined;
  /** A one-second timer that starts after each write. {@link soon} does not write until this timer has fired. */
  #rest: NodeJS.Timeout | undefined;
  #isDirty = false;
  #isClosed = false;
  #failures = 0;

  /** The `write` callback must save the current state to the file at `path`, and throw if that fails. */
  constructor(path: string, write: () => void, log: NodeLogger) {
    this.#path = path;
    this.#write = write;
    this.#log = log;
  }

  /**
   * Writes the current state, and resolves when done. Calls in the same turn of the event loop share one write. Never
   * rejects, because registering a service should succeed even if the disk is full.
   */
  now(): Promise<void> {
    this.#isDirty = true;
    this.#next ??= nextTurn().then(() => {
      this.#next = undefined;
      this.#flush();
    });
    return this.#next;
  }

  /** Schedules a write within the next second. */
  soon(): void {
    this.#isDirty = true;
    if (this.#rest === undefined) void this.now();
  }

  /** Writes any pending change, and stops all further writes. */
  close(): void {
    this.#flush();
    this.#isClosed = true;
    clearTimeout(this.#rest);
  }

  #flush(): void {
    if (!this.#isDirty || this.#isClosed) return;
    this.#isDirty = !this.#tryWrite();
    clearTimeout(this.#rest);
    this.#rest = setTimeout(() => {
      this.#rest = undefined;
      this.#flush();
    }, lazyWriteMs).unref();
  }

  #tryWrite(): boolean {
    try {
      this.#write();
    } catch (error) {
      this.#failures += 1;
      const text = `${this.#path} cannot be written (${errorMessage(error)}). Until it can, a restart loses what clients register.`;
      if (this.#failures === 1) this.#log.error({}, text);
      return false;
    }
    const failures = this.#failures;
    if (failures > 0) this.#log.info({ failures }, `${this.#path} is written again`);
    this.#failures = 0;
    return true;
  }
}
