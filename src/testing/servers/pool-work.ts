/** The work that the servers of one cluster have given to Node's thread pool. With `waitForIo`, virtual time waits for it. */

import { warnOfUsage } from '../../model/usage-warning.ts';
import { builtIns } from '../../system/built-ins/modules.ts';
import { microtasksDone } from './microtasks-done.ts';

const { setTimeout: realTimeout, clearTimeout: realClear } = builtIns.timers;

/** The longest real wait. Some work never ends, such as reading a named pipe, or reading a file in a loop. */
const waitMsMax = 30_000;

export class PoolWork {
  readonly isAwaited: boolean;
  #pending = 0;
  #wake: (() => void) | undefined;

  constructor(isAwaited: boolean) {
    this.isAwaited = isAwaited;
  }

  get isPending(): boolean {
    return this.isAwaited && this.#pending > 0;
  }

  began(): void {
    this.#pending += 1;
    if (this.isAwaited) return;
    warnOfUsage(
      'A simulated server uses real files, zlib or cryptography. Virtual time does not wait for that work, so the run is not repeatable. Pass waitForIo: true to startCluster.',
    );
  }

  ended(): void {
    this.#pending -= 1;
    if (this.#pending === 0) this.#wake?.();
  }

  /** Resolves when all work has ended, including the work that its callbacks begin. Calls `fail` if it does not end. */
  async done(fail: (summary: string) => never): Promise<void> {
    const wait = { isOver: false };
    const timer = realTimeout(() => {
      wait.isOver = true;
      this.#wake?.();
    }, waitMsMax);
    while (this.isPending && !wait.isOver) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
      await microtasksDone();
    }
    realClear(timer);
    if (this.isPending) fail(`a server's real I/O has not ended within ${waitMsMax} real ms`);
  }
}
