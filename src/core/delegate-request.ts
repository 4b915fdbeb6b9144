/** The requests to the user's delegates, and their verdicts. */

import type { Address } from '../model/address.ts';
import type { Tags, Versions } from '../model/member.ts';

/** A node that waits to be accepted, as it describes itself. */
export interface Candidate extends Address {
  readonly name: string;
  readonly tags: Tags;
  readonly versions: Versions;
  readonly incarnation: number;
}

/** A request to a delegate. */
export type DelegateRequest =
  /** Asks whether the member list of `via` may be merged, in a join that either side has started. */
  | { readonly kind: 'merge'; readonly candidates: readonly Candidate[]; readonly via: string }
  /** Asks whether to accept a node that is new, has returned, has moved, or has changed its tags. */
  | { readonly kind: 'alive'; readonly candidate: Candidate; readonly via: string };

/** The verdict of a delegate; `reason` is reported to the caller of the join. */
export type Verdict =
  { readonly accept: true } | { readonly accept: false; readonly reason: string };

/** Which delegates exist, and the default verdict if a delegate does not answer in time. */
export interface DelegateSettings {
  readonly merge: boolean;
  readonly alive: boolean;
  readonly timeoutMs: number;
  /** Refusing is the safe default: a refused node will ask again, but an accepted one stays. */
  readonly acceptOnTimeout: boolean;
}
