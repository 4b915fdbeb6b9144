/** Sends lines to one metrics server several times a second, and reconnects after failures. */

import type { MetricAddress, MetricConnection, OpenConnection } from './connection.ts';
import { metricLimits, metricTimes } from './metric-limits.ts';

export interface MetricSinkOptions {
  readonly open: OpenConnection;
  readonly address: MetricAddress;
  /** Reports a connection failure. The sink calls this function only once per outage. */
  readonly complain: (error: unknown) => void;
}

export class MetricSink {
  readonly #options: MetricSinkOptions;
  #lines: string[] = [];
  #connection: MetricConnection | undefined;
  readonly #flushing: NodeJS.Timeout;
  #retry: NodeJS.Timeout | undefined;
  #openedAt = Infinity;
  #hasComplained = false;
  #isClosed = false;
  #opened: Promise<void>;

  constructor(options: MetricSinkOptions) {
    this.#options = options;
    this.#flushing = setInterval(() => this.#flush(), metricTimes.flushMs).unref();
    this.#opened = this.#open();
  }

  /** Queues a line without blocking. Drops the line if the queue is full. */
  push(line: string): void {
    // Also drop lines while the server is unreachable. The lines would be outdated after the reconnect.
    if (this.#retry !== undefined || this.#lines.length >= metricLimits.linesWaitingMax) return;
    this.#lines.push(line);
  }

  /** Sends the remaining lines. Never rejects. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    clearInterval(this.#flushing);
    clearTimeout(this.#retry);
    if (this.#retry === undefined) await this.#opened;
    this.#flush();
    await this.#connection?.close();
  }

  async #open(): Promise<void> {
    this.#retry = undefined;
    let isBroken = false;
    const failed = (error: unknown): void => {
      if (isBroken) return;
      isBroken = true;
      this.#fail(error);
    };
    try {
      this.#connection = await this.#options.open(this.#options.address, failed);
      this.#openedAt = performance.now();
    } catch (error) {
      failed(error);
    }
  }

  #flush(): void {
    const lines = this.#lines;
    if (this.#connection === undefined || lines.length === 0) return;
    this.#lines = [];
    this.#connection.send(lines);
  }

  #fail(error: unknown): void {
    const connection = this.#connection;
    this.#connection = undefined;
    this.#lines = [];
    // `close` never rejects.
    if (connection !== undefined && !this.#isClosed) void connection.close();
    if (this.#isClosed) return;
    // Do not log a failure that comes soon after a reconnect, because it is probably the same outage. With UDP, a
    // reconnect succeeds even if the server is still down.
    const isNew = performance.now() - this.#openedAt > metricTimes.complainAgainMs;
    if (isNew || !this.#hasComplained) this.#options.complain(error);
    this.#hasComplained = true;
    this.#openedAt = Infinity;
    this.#retry = setTimeout(() => {
      this.#opened = this.#open();
    }, metricTimes.retryMs).unref();
  }
}
