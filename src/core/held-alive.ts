/** Alive messages that wait for a decision whether to accept them. */

import type { Address } from '../model/address.ts';
import type { Cause } from '../model/fact.ts';
import type { Alive } from '../model/message.ts';

/** How a message reached this node. */
export interface Origin {
  readonly kind: 'gossip' | 'push-pull';
  readonly from: Address;
  /** Whether the rest of the cluster knows these nodes already. If so, they are not gossiped. */
  readonly isCommonKnowledge?: boolean;
  /** All facts from one packet or stream share this cause, which `causeOf` makes on first use. */
  cause?: Cause;
}

/** An alive message that waits for a verdict; a newer one about the same node replaces it. */
export interface HeldAlive {
  readonly alive: Alive;
  readonly origin: Origin;
}

/** An alive message for a known name from another address. */
export interface ContestedAlive extends HeldAlive {
  readonly address: Address;
}
