/** The request and response of `folkmoot-observe`. Later versions may only add fields. */

import { Packr } from 'msgpackr/pack';

import type { OwnerDelta } from '../../model/catalogue-message.ts';
import type { Fact } from '../../model/fact.ts';
import type { Member } from '../../model/member.ts';

/** Maximum time that a member holds an observer's poll. It then responds even without changes, to show it is alive. */
export const observeWaitMs = 5_000;

/** Marks how far an observer has read a member's changes. A cursor is valid only on the connection that issued it. */
export interface ObserverCursor {
  readonly facts: number;
  readonly owners: number;
}

export interface Observation {
  /** The name of the member that sends this response. */
  readonly member: string;
  readonly hasRegistry: boolean;
  readonly cursor: ObserverCursor;
  /**
   * The complete member list. It is set in the first response, and whenever the observer is too far behind. In those
   * responses, `owners` is complete too.
   */
  readonly checkpoint: readonly Member[] | undefined;
  readonly facts: readonly Fact[];
  /** For each member whose services have changed, all of its services. Epoch 0 means that they are all removed. */
  readonly owners: readonly OwnerDelta[];
}

const packr = (): Packr => new Packr({ moreTypes: true, copyBuffers: true, useToJSON: false });

/** Encodes a response of `folkmoot-observe` as MessagePack in base64, because JSON cannot hold maps or bytes. */
export function encodeObservation(observation: Observation): string {
  return packr().pack(observation).toString('base64');
}

export function decodeObservation(text: unknown): Observation {
  return packr().unpack(Buffer.from(String(text), 'base64')) as Observation;
}
