/**
 * Schedules the writes of a file, one at a time. `now()` writes as soon as possible. `soon()` waits up to a second, and
 * is meant for frequent changes such as renewals of TTL checks. A failed write is retried after a second.
 */

import { setImmediate as nextTurn } from 'node:timers/promises';

import { errorMessage } from '../../utils/error-message.ts';
import type { NodeLogger } from '../../node/logger.ts';
import { within } from '../../system/time/within.ts';

const lazyWriteMs = 1_000;

/** The duration after which an unfinished write is reported. Closing waits no longer than this either. */
export const writeMsMax = 5_000;

export class Saver {
  readonly #path: string;
  readonly #write: () => Promise<void>;
  readonly #log: NodeLogger;
  /** The write that has not begun yet. It will include every change up to its beginning. */
  #next: Promise<void> | undefined;
  #last: Promise<void> = Promise.resolve();
  /** A one-second timer that starts after each write. {@link soon} does not write until this timer has fired. */
  #cooldown: NodeJS.Timeout | undefined;
  #isDirty = false;
  #isClosed = false;
  #failures = 0;
  #fault: string | undefined;

  /** The `write` callback must save the current state to the file at `path`, and reject if that fails. */
  constructor(path: string, write: () => Promise<void>, log: NodeLogger) {
    this.#path = path;
    this.#write = write;
    this.#log = log;
  }

  /** Says why the file is out of date; `undefined` if the disk keeps up. */
  get fault(): string | undefined {
    return this.#fault;
  }

  /**
   * Writes the current state, and resolves when done. All calls during one write share the following write. Never
   * rejects, because registering a service should succeed even if the disk is full.
   */
  now(): Promise<void> {
    if (this.#isClosed) return this.#last;
    this.#isDirty = true;
    this.#next ??= this.#flushAfter(this.#last);
    this.#last = this.#next;
    return this.#next;
  }

  /** Schedules a write within the next second. */
  soon(): void {
    this.#isDirty = true;
    if (this.#cooldown === undefined) void this.now();
  }

  /** Writes any pending change, and stops all further writes. Never rejects. */
  async close(): Promise<void> {
    if (this.#isDirty) void this.now();
    this.#isClosed = true;
    await within(writeMsMax, this.#last);
    clearTimeout(this.#cooldown);
  }

  async #flushAfter(earlier: Promise<void>): Promise<void> {
    await earlier;
    await nextTurn();
    this.#next = undefined;
    this.#isDirty = false;
    if (!(await this.#tryWrite())) this.#isDirty = true;
    clearTimeout(this.#cooldown);
    this.#cooldown = setTimeout(() => {
      this.#cooldown = undefined;
      if (this.#isDirty) void this.now();
    }, lazyWriteMs).unref();
  }

  async #tryWrite(): Promise<boolean> {
    let isSlow = false;
    const slow = setTimeout(() => {
      isSlow = true;
      const text = `${this.#path} is not written after ${writeMsMax / 1_000} s: the disk is too slow. Clients that register wait for it.`;
      if (this.#fault === undefined) this.#log.warn({}, text);
      this.#fault = text;
    }, writeMsMax).unref();
    try {
      await this.#write();
    } catch (error) {
      this.#failures += 1;
      this.#fault = `${this.#path} cannot be written (${errorMessage(error)}). Until it can, a restart loses what clients register.`;
      if (this.#failures === 1) this.#log.error({}, this.#fault);
      return false;
    } finally {
      clearTimeout(slow);
    }
    if (isSlow || this.#fault === undefined) return true;
    this.#log.info({ failures: this.#failures }, `${this.#path} is written again`);
    this.#failures = 0;
    this.#fault = undefined;
    return true;
  }
}
