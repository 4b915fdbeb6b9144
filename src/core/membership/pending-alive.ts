/** The types for alive messages that have been received, but not yet accepted or refused. */

import type { Address } from '../../model/addresses/address.ts';
import type { Cause } from '../../model/members/fact.ts';
import type { Alive } from '../../model/messages/message.ts';

/** How a message reached this node. */
export interface Origin {
  readonly kind: 'gossip' | 'push-pull';
  readonly from: Address;
  /** Whether the cluster already knows the nodes in the message. If so, this node does not gossip about them. */
  readonly isCommonKnowledge?: boolean;
  /** The cause that is recorded for all changes from this packet or stream. `causeOf` creates it on first use. */
  cause?: Cause;
}

/** An alive message that awaits approval by a user's callback. Only the newest message about each node is kept. */
export interface PendingAlive {
  readonly alive: Alive;
  readonly origin: Origin;
}

/** An alive message that gives a different address for a node name that is already known. */
export interface ConflictingAlive extends PendingAlive {
  readonly address: Address;
}
