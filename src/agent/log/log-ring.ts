/** A ring buffer of the latest log lines. Each subscriber gets the stored lines, and then all new lines. */

import { Observable, Subject } from 'rxjs';

import type { LogLevel } from '../../ports/rpc/log-level.ts';
import { isShown } from '../../ports/rpc/log-level.ts';

/** Maximum number of stored lines, counting all log levels. Serf's agent has the same limit. */
export const ringLinesMax = 512;

interface Line {
  readonly level: LogLevel;
  readonly text: string;
}

export class LogRing {
  readonly #linesMax: number;
  readonly #lines: Line[] = [];
  /** The index at which the next line is stored. Once the ring is full, the oldest line is at this index. */
  #next = 0;
  readonly #live = new Subject<Line>();
  #depth = 0;
  /** A line that subscribers get even after it has left the ring. */
  #pinned: Line | 'next' | undefined;

  constructor(linesMax = ringLinesMax) {
    this.#linesMax = linesMax;
  }

  push(level: LogLevel, text: string): void {
    const line = { level, text };
    if (this.#pinned === 'next') this.#pinned = line;
    this.#lines[this.#next] = line;
    this.#next = (this.#next + 1) % this.#linesMax;
    // A subscriber might write to the log while it handles a line. Limit the nesting depth to avoid endless recursion.
    if (this.#depth > 1) return;
    this.#depth += 1;
    this.#live.next(line);
    this.#depth -= 1;
  }

  /** Keeps the line that is pushed next, until {@link unpin}. */
  pinNext(): void {
    this.#pinned = 'next';
  }

  unpin(): void {
    this.#pinned = undefined;
  }

  /** Emits the stored lines, oldest first, and then all new lines. Skips lines whose level is below `least`. */
  watch(least: LogLevel): Observable<string> {
    return new Observable((subscriber) => {
      const emit = ({ level, text }: Line): void => {
        if (isShown(level, least)) subscriber.next(text);
      };
      if (typeof this.#pinned === 'object' && !this.#lines.includes(this.#pinned))
        emit(this.#pinned);
      const older = this.#lines.slice(this.#next);
      for (const line of [...older, ...this.#lines.slice(0, this.#next)]) emit(line);
      return this.#live.subscribe({ next: emit, complete: () => subscriber.complete() });
    });
  }

  close(): void {
    this.#live.complete();
  }
}
