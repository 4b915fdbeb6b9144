/** Stores recent user events, to detect duplicates and to replay the events to other nodes. */

import { sameBytes } from '../../utils/bytes.ts';
import type { Bytes } from '../../model/messages/message.ts';
import type { EventSlot } from '../../model/messages/serf-message.ts';
import { LamportWindow } from './lamport-window.ts';

interface StoredEvent {
  readonly name: string;
  readonly payload: Bytes | null;
}

/** Stores the events by Lamport time, in the format that a push/pull uses. */
export class EventWindow {
  readonly #window: LamportWindow<StoredEvent>;

  constructor(slots: number) {
    this.#window = new LamportWindow({
      size: slots,
      isSame: (a, b) => a.name === b.name && sameBytes(a.payload, b.payload),
      bytesOf: ({ name, payload }) => name.length + (payload?.length ?? 0),
    });
  }

  get slots(): readonly (EventSlot | null)[] {
    return this.#window.slots.map((slot) => slot && { time: slot.time, events: slot.items });
  }

  ignoreBefore(time: number): void {
    this.#window.ignoreBefore(time);
  }

  oldestAccepted(clock: number): number {
    return this.#window.oldestAccepted(clock);
  }

  has(time: number): boolean {
    return this.#window.has(time);
  }

  /** The lowest Lamport time, from `time` on, for which no event is stored. */
  firstGapFrom(time: number): number {
    let gap = time;
    while (this.#window.has(gap)) gap += 1;
    return gap;
  }

  add(time: number, event: StoredEvent, clock: number): boolean {
    return this.#window.add(time, event, clock);
  }
}
