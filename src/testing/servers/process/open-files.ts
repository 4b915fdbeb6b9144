/** Closes the files of a simulated process that ends. Node.js 26 throws if it collects a `FileHandle` that is open. */

import type { EventEmitter } from 'node:events';
import type { FileHandle } from 'node:fs/promises';

type OpenFile = FileHandle & EventEmitter;

export class OpenFiles {
  readonly #files = new Set<OpenFile>();
  #hasEnded = false;

  /** Keeps `emitter` if it is a `FileHandle`. Call this while its constructor runs. */
  note(emitter: EventEmitter): void {
    if (emitter.constructor.name !== 'FileHandle') return;
    const file = emitter as OpenFile;
    this.#files.add(file);
    file.once('close', () => this.#files.delete(file));
    // The process has ended while the file was being opened. The constructor must finish first.
    if (this.#hasEnded) void Promise.resolve().then(() => this.closeAll());
  }

  closeAll(): void {
    this.#hasEnded = true;
    // A process that has ended has nobody to tell of an error.
    for (const file of this.#files) file.close().catch(() => undefined);
  }
}
