/** How often each member heard each user event: once is right. */

import type { Subscription } from 'rxjs';
import type { Watcher } from '../../bench/agents/watcher.ts';

const eventName = 'tally';

export class EventTally {
  readonly #streams: readonly Subscription[];
  /** Of each member: the numbers that it heard, in their order. */
  readonly #heard: readonly number[][];

  constructor(watchers: readonly Watcher[]) {
    this.#heard = watchers.map(() => []);
    this.#streams = watchers.map(({ client }, index) =>
      client.stream(`user:${eventName}`).subscribe({
        next: (event) => {
          if (event.kind === 'user')
            this.#heard[index]?.push(Number(Buffer.from(event.payload).toString()));
        },
        error: () => undefined,
      }),
    );
  }

  async send({ client }: Watcher, number: number): Promise<void> {
    await client.emit(eventName, Buffer.from(String(number)), { coalesce: false });
  }

  /** Ends it: of the events from 0 to `count`, how many did not come to somebody, and how many came again. */
  close(count: number): { readonly missing: number; readonly repeated: number } {
    for (const stream of this.#streams) stream.unsubscribe();
    let missing = 0;
    let repeated = 0;
    for (const heard of this.#heard) {
      const different = new Set(heard).size;
      missing += count - different;
      repeated += heard.length - different;
    }
    return { missing, repeated };
  }
}
