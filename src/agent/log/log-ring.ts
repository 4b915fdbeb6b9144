/** Keeps the latest lines of the log, and emits them and all later lines to each subscriber. */

import { Observable, Subject } from 'rxjs';

import type { LogLevel } from '../../ports/rpc/log-level.ts';
import { isShown } from '../../ports/rpc/log-level.ts';

/** Maximum number of lines kept, of all levels. Serf's agent keeps as many. */
export const ringLinesMax = 512;

interface Line {
  readonly level: LogLevel;
  readonly text: string;
}

export class LogRing {
  readonly #linesMax: number;
  readonly #lines: Line[] = [];
  /** The index for the next line. Once the ring is full, it holds the oldest line. */
  #next = 0;
  readonly #live = new Subject<Line>();
  #depth = 0;

  constructor(linesMax = ringLinesMax) {
    this.#linesMax = linesMax;
  }

  push(level: LogLevel, text: string): void {
    const line = { level, text };
    this.#lines[this.#next] = line;
    this.#next = (this.#next + 1) % this.#linesMax;
    // A subscriber may log while it handles a line. Emit only one such nested level, to avoid endless recursion.
    if (this.#depth > 1) return;
    this.#depth += 1;
    this.#live.next(line);
    this.#depth -= 1;
  }

  /** Emits the stored lines of at least this level, oldest first, and then all new lines of that level. */
  watch(least: LogLevel): Observable<string> {
    return new Observable((subscriber) => {
      const emit = ({ level, text }: Line): void => {
        if (isShown(level, least)) subscriber.next(text);
      };
      const older = this.#lines.slice(this.#next);
      for (const line of [...older, ...this.#lines.slice(0, this.#next)]) emit(line);
      return this.#live.subscribe({ next: emit, complete: () => subscriber.complete() });
    });
  }

  /** Completes all subscriptions. */
  close(): void {
    this.#live.complete();
  }
}
