/** Asks queries that a client at every member answers, and keeps when which answer came. */

import type { Subscription } from 'rxjs';
import type { News } from './one-by-one.ts';
import type { Watcher } from './watcher.ts';

const queryName = 'bench';

export class QueryAnswers implements News {
  readonly #timeoutMs: number;
  readonly #streams: readonly Subscription[];
  /** By number of the query. */
  readonly #cameAtMs = new Map<number, number[]>();

  /** An answer that is not there after `timeoutMs` does not come. */
  constructor(watchers: readonly Watcher[], timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
    this.#streams = watchers.map(answer);
  }

  /** Asks; resolves before the answers are there. */
  send({ client }: Watcher, number: number): Promise<void> {
    const times: number[] = [];
    this.#cameAtMs.set(number, times);
    client.query(queryName, undefined, { timeoutMs: this.#timeoutMs }).subscribe({
      next: ({ kind }) => {
        if (kind === 'response') times.push(performance.now());
      },
      error: () => undefined,
    });
    return Promise.resolve();
  }

  /** When its answers came, in that order. */
  cameAtMs(number: number): readonly number[] {
    return this.#cameAtMs.get(number) ?? [];
  }

  close(): void {
    for (const stream of this.#streams) stream.unsubscribe();
  }
}

function answer({ client }: Watcher): Subscription {
  return client.stream(`query:${queryName}`).subscribe({
    next: (event) => {
      if (event.kind !== 'query') return;
      // Too late is too late: that it is missing is what is measured.
      event.respond(Uint8Array.of(1)).catch(() => undefined);
    },
    error: () => undefined,
  });
}
