/** Sends user events, and hears them by a stream at every agent: when which one came there. */

import type { Subscription } from 'rxjs';
import type { News } from './one-by-one.ts';
import type { Watcher } from './watcher.ts';

const eventName = 'bench';
const eventBytesUsual = 64;

export class EventHearers implements News {
  readonly #eventBytes: number;
  readonly #streams: readonly Subscription[];
  /** By number of the event: when it came, at each agent that it has reached. */
  readonly #cameAtMs = new Map<number, number[]>();

  constructor(watchers: readonly Watcher[], eventBytes = eventBytesUsual) {
    this.#eventBytes = eventBytes;
    this.#streams = watchers.map(({ client }) =>
      client.stream(`user:${eventName}`).subscribe({
        next: (event) => {
          if (event.kind === 'user') this.#take(event.payload);
        },
        error: () => undefined,
      }),
    );
  }

  /** Rejects if the agent refuses it. */
  send({ client }: Watcher, number: number): Promise<void> {
    const payload = new Uint8Array(this.#eventBytes);
    new DataView(payload.buffer).setUint32(0, number);
    return client.emit(eventName, payload, { coalesce: false });
  }

  /** When it came where it has come, in that order. */
  cameAtMs(number: number): readonly number[] {
    return this.#cameAtMs.get(number) ?? [];
  }

  close(): void {
    for (const stream of this.#streams) stream.unsubscribe();
  }

  #take(payload: Uint8Array): void {
    const number = new DataView(payload.buffer, payload.byteOffset).getUint32(0);
    const times = this.#cameAtMs.get(number) ?? [];
    this.#cameAtMs.set(number, times);
    times.push(performance.now());
  }
}
