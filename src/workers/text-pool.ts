/** Starts the worker thread of a bundled program from a string of source code. Piscina can run only files. */

import { EventEmitter, once } from 'node:events';
import { Worker } from 'node:worker_threads';
import type { ResourceLimits, TransferListItem } from 'node:worker_threads';

import type { StartTask } from './folkmoot-thread.ts';
import type { StartResult } from './channel/port-protocol.ts';

export interface TextPoolOptions {
  readonly execArgv?: string[];
  readonly resourceLimits: ResourceLimits;
}

/** Implements the part of Piscina's interface that Folkmoot uses. Each task gets a new thread. */
export class TextPool extends EventEmitter<{ error: [unknown] }> {
  readonly threads: Worker[] = [];
  readonly #text: string;
  readonly #options: TextPoolOptions;

  constructor(text: string, options: TextPoolOptions) {
    super();
    this.#text = text;
    this.#options = options;
  }

  /** Runs the task in a new thread. Rejects if the thread fails with an error, or if `signal` is aborted. */
  async run(
    task: StartTask,
    { transferList, signal }: { transferList: TransferListItem[]; signal: AbortSignal },
  ): Promise<StartResult> {
    const how = { ...this.#options, workerData: task, transferList };
    const worker = new Worker(this.#text, { ...how, eval: true });
    this.threads.push(worker);
    worker.on('error', (error) => this.emit('error', error));
    worker.once('exit', () => this.threads.splice(this.threads.indexOf(worker), 1));
    const [result] = (await once(worker, 'message', { signal })) as [StartResult];
    return result;
  }

  async destroy(): Promise<void> {
    await Promise.all(this.threads.map((worker) => worker.terminate()));
  }
}
