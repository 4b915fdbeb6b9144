/** What an observer asks a member by `folkmoot-observe`, and what it gets. Later releases only add fields. */

import { Packr } from 'msgpackr/pack';

import type { OwnerDelta } from '../../model/catalogue-message.ts';
import type { Fact } from '../../model/fact.ts';
import type { Member } from '../../model/member.ts';

/** A member answers after this long even if nothing has changed, so that the observer knows that it lives. */
export const observeWaitMs = 5_000;

/** How much of a member's changes an observer has. Valid on one connection. */
export interface ObserverCursor {
  readonly facts: number;
  readonly owners: number;
}

export interface Observation {
  /** The member that answers. */
  readonly member: string;
  readonly hasRegistry: boolean;
  readonly cursor: ObserverCursor;
  /** All members, at first and if the observer is too far behind. Then `owners` is complete, too. */
  readonly checkpoint: readonly Member[] | undefined;
  readonly facts: readonly Fact[];
  /** The complete state of each owner that has changed; epoch 0 removes an owner. */
  readonly owners: readonly OwnerDelta[];
}

const packr = (): Packr => new Packr({ moreTypes: true, copyBuffers: true, useToJSON: false });

/** Bodies of our commands are JSON, which has neither maps nor bytes; so this is msgpack in base64. */
export function encodeObservation(observation: Observation): string {
  return packr().pack(observation).toString('base64');
}

export function decodeObservation(text: unknown): Observation {
  return packr().unpack(Buffer.from(String(text), 'base64')) as Observation;
}
