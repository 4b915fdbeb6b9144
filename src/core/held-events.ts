/**
 * Holds back user events while a join with `ignoreOld` is running. Only the reply to the join shows which events are
 * old. Events can arrive before that reply, by gossip or by another push/pull.
 */

import type { UserEventMessage } from '../model/serf-message.ts';

/** Maximum number of held events. Further events are dropped, as if their packets had been lost. */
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

  /** Holds an event. Returns false if too many events are held already. */
  hold(event: UserEventMessage, settle: (isNew: boolean) => void): boolean {
    if (this.#held.length >= heldEventsMax) return false;
    this.#held.push({ event, settle });
    return true;
  }

  joinStarted(): void {
    this.#joins += 1;
  }

  /** Returns the held events in order of arrival. Returns none while another join with `ignoreOld` is running. */
  joinEnded(): readonly HeldEvent[] {
    this.#joins -= 1;
    if (this.#joins > 0) return [];
    const held = this.#held;
    this.#held = [];
    return held;
  }
}
