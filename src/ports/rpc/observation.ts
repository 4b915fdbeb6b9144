/** The request and response of `folkmoot-observe`. Later versions may only add fields. */

import { Packr } from 'msgpackr/pack';

import type { OwnerDelta } from '../../model/catalogue-message.ts';
import type { Fact } from '../../model/fact.ts';
import type { Member } from '../../model/member.ts';

/**
 * A member responds after this long even if nothing has changed, so that the observer knows that the member is alive.
 */
export const observeWaitMs = 5_000;

/** An observer's position in the changes that a member reports. It is valid only on the same connection. */
export interface ObserverCursor {
  readonly facts: number;
  readonly owners: number;
}

export interface Observation {
  /** The member that answers. */
  readonly member: string;
  readonly hasRegistry: boolean;
  readonly cursor: ObserverCursor;
  /**
   * All members. It is set in the first response, and whenever the observer is too far behind. In those responses,
   * `owners` is complete too.
   */
  readonly checkpoint: readonly Member[] | undefined;
  readonly facts: readonly Fact[];
  /** All services of each member (owner) whose services have changed. An entry with epoch 0 removes its owner. */
  readonly owners: readonly OwnerDelta[];
}

const packr = (): Packr => new Packr({ moreTypes: true, copyBuffers: true, useToJSON: false });

/** Encodes an observation as MessagePack in base64, because the JSON bodies of commands cannot hold maps or bytes. */
export function encodeObservation(observation: Observation): string {
  return packr().pack(observation).toString('base64');
}

export function decodeObservation(text: unknown): Observation {
  return packr().unpack(Buffer.from(String(text), 'base64')) as Observation;
}
