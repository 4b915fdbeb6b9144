/** Tracks the addresses of the live members. Also detects mass failures, which trigger an early seed look-up. */

import type { Observable, Subscription } from 'rxjs';

import { formatAddress } from '../../model/addresses/address.ts';
import type { Member } from '../../model/members/member.ts';
import type { StatusChange } from '../../model/members/status-change.ts';
import { isLive } from '../../model/members/status-change.ts';

/** The fraction of members that must fail before the node suspects a partition and looks up the seeds early. */
const lostShare = 0.25;

/** The kind of change in the member count. `loss` means that many members have failed, or that the node is alone. */
type CountChange = 'loss' | 'first-peer' | 'other';

export interface MemberSource {
  readonly members: ReadonlyMap<string, Member>;
  readonly status$: Observable<StatusChange>;
}

export class LiveMembers {
  readonly #members: ReadonlyMap<string, Member>;
  readonly #subscription: Subscription;
  #count: number;
  #failed = 0;
  #addresses: ReadonlySet<string> | undefined;

  /** Calls `changed` when the number of live members changes. */
  constructor({ members, status$ }: MemberSource, changed: (change: CountChange) => void) {
    this.#members = members;
    this.#count = this.#live().length;
    this.#subscription = status$.subscribe(({ from, to }) => {
      this.#addresses = undefined;
      if (isLive(from) === isLive(to)) return;
      this.#count += isLive(to) ? 1 : -1;
      // Each join cancels one earlier failure. Otherwise the failures of a rolling deployment would add up, and would
      // look like a network partition.
      if (to === 'failed') this.#failed += 1;
      else if (isLive(to)) this.#failed = Math.max(0, this.#failed - 1);
      const isMany = this.#failed >= lostShare * (this.#count + this.#failed);
      const isLoss = !isLive(to) && (this.isAlone || isMany);
      if (isLoss) this.#failed = 0;
      const isFirstPeer = isLive(to) && this.#count === 2;
      changed(isLoss ? 'loss' : isFirstPeer ? 'first-peer' : 'other');
    });
  }

  /** The number of live members, including this node. */
  get count(): number {
    return this.#count;
  }

  get isAlone(): boolean {
    return this.#count <= 1;
  }

  /** The addresses of the live members, in the form of `formatAddress`. */
  get addresses(): ReadonlySet<string> {
    return (this.#addresses ??= new Set(this.#live().map((member) => formatAddress(member))));
  }

  close(): void {
    this.#subscription.unsubscribe();
  }

  #live(): readonly Member[] {
    return [...this.#members.values()].filter(({ status }) => isLive(status));
  }
}
