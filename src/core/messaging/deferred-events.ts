/**
 * Delays user events while a join with `ignoreOld` is running. Events can arrive before the join's reply, but only that
 * reply tells this node which events are old.
 */

import type { UserEventMessage } from '../../model/serf-message.ts';

/** Maximum number of user events that wait for a join to end. Further events are dropped, like lost packets. */
export const deferredEventsMax = 1024;

interface DeferredEvent {
  readonly event: UserEventMessage;
  /** Called as soon as it is known whether the event is new. */
  readonly settle: (isNew: boolean) => void;
}

export class DeferredEvents {
  #joins = 0;
  #events: DeferredEvent[] = [];

  get isDeferring(): boolean {
    return this.#joins > 0;
  }

  /** Delays an event until the join ends. Returns false if too many events are waiting already. */
  add(event: UserEventMessage, settle: (isNew: boolean) => void): boolean {
    if (this.#events.length >= deferredEventsMax) return false;
    this.#events.push({ event, settle });
    return true;
  }

  joinStarted(): void {
    this.#joins += 1;
  }

  /** Called when a join with `ignoreOld` ends. Returns the delayed events, unless another such join is running. */
  joinEnded(): readonly DeferredEvent[] {
    this.#joins -= 1;
    if (this.#joins > 0) return [];
    const events = this.#events;
    this.#events = [];
    return events;
  }
}
