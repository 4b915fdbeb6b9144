/** Measures how fast a node answers pings while a test keeps it busy. */

import { once } from 'node:events';
import { Worker } from 'node:worker_threads';

export interface PingReport {
  readonly count: number;
  /** Pings that had no answer within a second. */
  readonly lost: number;
  /** Round trips in milliseconds. */
  readonly p50: number;
  readonly p99: number;
}

export class UdpPinger implements AsyncDisposable {
  readonly #worker: Worker;

  constructor(target: { readonly name: string; readonly port: number }, everyMs = 10) {
    const workerData = { ...target, everyMs };
    this.#worker = new Worker(new URL('udp-pinger.mjs', import.meta.url), { workerData });
  }

  /** Forgets what was measured so far. */
  startOver(): void {
    this.#worker.postMessage('start over');
  }

  /** Ends it, and says how it went. */
  async report(): Promise<PingReport> {
    this.#worker.postMessage('report');
    const [report] = (await once(this.#worker, 'message')) as [PingReport];
    return report;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#worker.terminate();
  }
}
