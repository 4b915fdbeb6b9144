/** Notices when a failed member has been gone for long. No fact says so, because only time has passed. */

import { longGoneMs } from '../../model/members/long-gone.ts';
import type { Member } from '../../model/members/member.ts';
import type { Clock } from '../clock.ts';

export class LongGoneMembers {
  readonly #clock: Clock;
  readonly #added: (name: string) => void;
  readonly #names = new Set<string>();
  /** For each recently failed member, the function that cancels its timer. */
  readonly #timers = new Map<string, () => void>();

  constructor(clock: Clock, added: (name: string) => void) {
    this.#clock = clock;
    this.#added = added;
  }

  has(name: string): boolean {
    return this.#names.has(name);
  }

  /** Called with each new record of a member. */
  follow(name: string, member: Member | undefined): void {
    this.#timers.get(name)?.();
    this.#timers.delete(name);
    this.#names.delete(name);
    if (member?.status !== 'failed' || member.goneSince === undefined) return;
    const waitMs = member.goneSince + longGoneMs - this.#clock.now();
    const expire = (): void => {
      this.#timers.delete(name);
      this.#names.add(name);
      this.#added(name);
    };
    if (waitMs <= 0) this.#names.add(name);
    else this.#timers.set(name, this.#clock.after(Math.min(waitMs, longGoneMs), expire));
  }

  close(): void {
    for (const cancel of this.#timers.values()) cancel();
  }
}
