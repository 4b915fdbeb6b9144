/** The request and response of `folkmoot-observe`. For compatibility, never change or remove an existing field. */

import { Packr } from 'msgpackr/pack';

import type { OwnerDelta } from '../../model/messages/catalogue-message.ts';
import type { Fact } from '../../model/members/fact.ts';
import type { Member } from '../../model/members/member.ts';

/** Maximum time that a long poll waits for changes. The server then responds anyway, as a heartbeat. */
export const observeWaitMs = 5_000;

/**
 * A client's position in the logs of member changes (`facts`) and service changes (`owners`).
 * A cursor is valid only on the connection that returned it.
 */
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
   * The complete member list. It is sent only in two cases: in the first response, and when the client has missed too
   * many changes. In both cases, `owners` has the services of all members.
   */
  readonly checkpoint: readonly Member[] | undefined;
  readonly facts: readonly Fact[];
  /** The full service list of each member whose services changed. Epoch 0 means: forget this member's services. */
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
