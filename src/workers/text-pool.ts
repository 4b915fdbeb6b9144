/** Starts the worker thread of a bundled program from a string of source code. Piscina can run only files. */

import { EventEmitter, once } from 'node:events';
import { MessageChannel, Worker } from 'node:worker_threads';
import type { MessagePort, ResourceLimits, Transferable } from 'node:worker_threads';

import type { StartTask } from './folkmoot-thread.ts';
import type { StartResult } from './channel/port-protocol.ts';
import type { BundledScripts } from './one-file.ts';
import { withPermissionRemedy } from './permissions.ts';
import { withThreadFlags } from './thread-flags.ts';

export interface TextThreadData {
  readonly task: StartTask;
  /** The source code of RE2. */
  readonly re2: string;
  /** The port for the result. Others post on `parentPort` too, such as `node --watch`. */
  readonly reply: MessagePort;
}

/** Implements the part of Piscina's interface that Folkmoot uses. Each task gets a new thread. */
export class TextPool extends EventEmitter<{ error: [unknown] }> {
  readonly threads: Worker[] = [];
  readonly #scripts: BundledScripts;
  readonly #limits: ResourceLimits;

  constructor(scripts: BundledScripts, limits: ResourceLimits) {
    super();
    this.#scripts = scripts;
    this.#limits = limits;
  }

  /** Runs the task in a new thread. Rejects if `signal` is aborted. */
  async run(
    task: StartTask,
    { transferList, signal }: { transferList: Transferable[]; signal: AbortSignal },
  ): Promise<StartResult> {
    const { port1: results, port2: reply } = new MessageChannel();
    const { thread, re2 } = this.#scripts;
    const how = {
      resourceLimits: this.#limits,
      workerData: { task, re2, reply } satisfies TextThreadData,
      transferList: [...transferList, reply],
    };
    const worker = withPermissionRemedy(() =>
      withThreadFlags((flags) => new Worker(thread, { ...how, ...flags, eval: true })),
    );
    this.threads.push(worker);
    worker.on('error', (error) => this.emit('error', error));
    worker.once('exit', () => this.threads.splice(this.threads.indexOf(worker), 1));
    const [result] = (await once(results, 'message', { signal })) as [StartResult];
    return result;
  }

  async destroy(): Promise<void> {
    await Promise.all(this.threads.map((worker) => worker.terminate()));
  }
}
