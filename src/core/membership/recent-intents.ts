/** Stores join and leave intents about unknown members, because an intent can arrive before the alive message. */

import { isLatestIntent } from '../../machines/order.ts';
import { BoundedMap } from '../../utils/bounded-map.ts';
import type { LamportTime } from '../../model/members/lamport.ts';

/** Maximum number of stored intents, one per unknown member. Above this limit, the oldest intent is dropped. */
export const recentIntentsMax = 4096;

export interface RecentIntent {
  readonly kind: 'join' | 'leave';
  readonly time: LamportTime;
  readonly receivedAt: number;
  /** Whether it came in a push/pull, and so together with the sender's Lamport clocks. */
  readonly isFromState?: boolean;
}

export class RecentIntents {
  readonly #byName = new BoundedMap<string, RecentIntent>(recentIntentsMax);

  get isFull(): boolean {
    return this.#byName.size >= recentIntentsMax;
  }

  get(name: string): RecentIntent | undefined {
    return this.#byName.get(name);
  }

  /** Stores a member's join or leave intent if it is newer than the stored intent. Returns true in that case. */
  upsert(name: string, intent: RecentIntent): boolean {
    const known = this.#byName.get(name);
    if (!isLatestIntent(intent, known)) return false;
    this.#byName.set(name, intent);
    return true;
  }

  /** Forgets the intents that arrived earlier than the given time. */
  purge(before: number): void {
    for (const [name, intent] of this.#byName) {
      if (intent.receivedAt < before) this.#byName.delete(name);
    }
  }
}
