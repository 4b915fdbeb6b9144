/** The types for requests to delegates, and for their decisions. */

import type { Address } from '../../model/addresses/address.ts';
import type { Tags, Versions } from '../../model/members/member.ts';

/** A node that is waiting to be accepted, with the data that it has announced. */
export interface Candidate extends Address {
  readonly name: string;
  readonly tags: Tags;
  readonly versions: Versions;
  readonly incarnation: number;
}

/** A question that the engine puts to the user's delegates. */
export type DelegateRequest =
  /** Asks whether to merge the member list of the node at `via`. Used for both incoming and outgoing joins. */
  | { readonly kind: 'merge'; readonly candidates: readonly Candidate[]; readonly via: string }
  /** Asks whether to accept a node that is new, has returned, has moved, or has changed its tags. */
  | { readonly kind: 'alive'; readonly candidate: Candidate; readonly via: string };

/** The decision of a delegate. The `reason` for a refusal is reported to the caller of the join. */
export type Verdict =
  { readonly accept: true } | { readonly accept: false; readonly reason: string };

/** Says which delegates are set, and what to decide if a delegate does not answer in time. */
export interface DelegateSettings {
  readonly merge: boolean;
  readonly alive: boolean;
  readonly timeoutMs: number;
  /**
   * Whether to accept a node if the delegate times out. Refusing is safer, because a refused node
   * asks again, whereas an accepted node stays in the cluster.
   */
  readonly acceptOnTimeout: boolean;
}
