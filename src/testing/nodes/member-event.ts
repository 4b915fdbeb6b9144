/** The member events that a simulated node emits: Serf's five kinds, plus events for suspicion and its refutation. */

import type { Fact } from '../../model/members/fact.ts';
import type { Member } from '../../model/members/member.ts';

export const simulatedEventKinds = [
  'member-join',
  'member-leave',
  'member-failed',
  'member-update',
  'member-reap',
  'member-suspect',
  'member-refuted',
] as const;

/** Serf's member events, and the start and the refutation of a suspicion. */
export type SimulatedEventKind = (typeof simulatedEventKinds)[number];

/** An event about one member, as one node saw it. */
export interface SimulatedEvent {
  readonly kind: SimulatedEventKind;
  readonly name: string;
  /** The time of the event, in virtual milliseconds. */
  readonly time: number;
  /** The member after the event; `undefined` if the node has removed the member from its list. */
  readonly member: Member | undefined;
}

/** Maps a kind of fact to the event that it causes. Only the listed kinds cause events. */
export const eventKinds: Readonly<Partial<Record<Fact['kind'], SimulatedEventKind>>> = {
  'member-joined': 'member-join',
  'member-left': 'member-leave',
  'member-failed': 'member-failed',
  'member-updated': 'member-update',
  'member-reaped': 'member-reap',
  'node-suspected': 'member-suspect',
  'node-refuted': 'member-refuted',
};
