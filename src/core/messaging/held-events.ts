/**
 * Delays user events while a join with `ignoreOld` is running. Events can arrive before the join's reply, but only that
 * reply tells this node which events are old.
 */

import type { UserEventMessage } from '../../model/serf-message.ts';

/** Maximum number of user events that wait for a join to end. Further events are dropped, like lost packets. */
export const heldEventsMax = 1024;

interface HeldEvent {
  readonly event: UserEventMessage;
  /** Called as soon as it is known whether the event is new. */
  readonly settle: (isNew: boolean) => void;
}

export class HeldEvents {
  #joins = 0;
  #held: HeldEvent[] = [];

  get isHolding(): boolean {
    return this.#joins > 0;
  }

  /** Delays an event until the join ends. Returns false if too many events are waiting already. */
  hold(event: UserEventMessage, settle: (isNew: boolean) => void): boolean {
    if (this.#held.length >= heldEventsMax) return false;
    this.#held.push({ event, settle });
    return true;
  }

  joinStarted(): void {
    this.#joins += 1;
  }

  /** Called when a join with `ignoreOld` ends. Returns the delayed events, unless another such join is running. */
  joinEnded(): readonly HeldEvent[] {
    this.#joins -= 1;
    if (this.#joins > 0) return [];
    const held = this.#held;
    this.#held = [];
    return held;
  }
}
