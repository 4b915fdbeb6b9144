/** The `FileHandle`s of one simulated process. Node.js 26 throws if it collects one that is still open. */

import { closeSync } from 'node:fs';

/** The native object behind a `FileHandle`. */
interface NativeHandle {
  /** Negative once the file is closed. */
  readonly fd: number;
  /** Gives up the descriptor without closing it. The `FileHandle` then counts as closed. */
  releaseFD(): void;
}

export class OpenFiles {
  /** By descriptor, so that a closed file is forgotten when its descriptor is used again. */
  readonly #handles = new Map<number, NativeHandle>();
  #hasEnded = false;

  /** Keeps the result of an operation of `node:fs/promises`, if that result is an open file. */
  note(result: unknown): void {
    if (typeof result !== 'object' || result === null || !('releaseFD' in result)) return;
    const handle = result as NativeHandle;
    this.#handles.set(handle.fd, handle);
    if (this.#hasEnded) this.closeAll();
  }

  /** Closes the files, as the kernel does when a process ends. */
  closeAll(): void {
    this.#hasEnded = true;
    for (const [fd, handle] of this.#handles) {
      if (handle.fd !== fd) continue;
      handle.releaseFD();
      closeSync(fd);
    }
    this.#handles.clear();
  }
}
