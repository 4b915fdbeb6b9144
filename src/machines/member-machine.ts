/** Serf's state machine for one member. It tracks whether the member is present, leaving or gone. */

import { assign, setup } from 'xstate';
import type { MemberFactKind } from '../model/members/fact.ts';
import type { LamportTime } from '../model/members/lamport.ts';
import { warnOfMissingNumbers } from './machine-input.ts';
import { isNewerIntent } from './order.ts';

/** The context of `memberMachine`: the Lamport time of the last accepted join or leave intent, or 0 if none. */
export interface MemberMachineContext {
  readonly statusTime: LamportTime;
}

/** The events of `memberMachine`: join and leave intents, reports from SWIM, and the removal of the member. */
export type MemberMachineEvent =
  /**
   * SWIM reports that the node is up. If a join or leave intent of the node arrived earlier, `intent` is the kind of
   * the latest such intent, and `intentTime` is its Lamport time. Otherwise `intentTime` is 0.
   */
  | {
      readonly type: 'node-joined';
      readonly intent: 'join' | 'leave' | undefined;
      readonly intentTime: LamportTime;
    }
  /** SWIM reports that the node's tags have changed. */
  | { readonly type: 'node-updated' }
  /** SWIM reports that the node is gone. A `leaving` member becomes `left`. An `alive` member becomes `failed`. */
  | { readonly type: 'node-gone' }
  | { readonly type: 'leave-intent'; readonly time: LamportTime }
  | { readonly type: 'join-intent'; readonly time: LamportTime }
  /** The member has been gone for longer than the retention time. */
  | { readonly type: 'reap' }
  /** A leave intent asked to remove the record at once. */
  | { readonly type: 'prune' };

// This value is never read at run time. XState infers the machine's types from it.
const types = {} as { context: MemberMachineContext; events: MemberMachineEvent };

/** An empty action. Only its name matters: the name says what has changed. Use `provide` to set your own action. */
const emitted = (): void => {};

const facts = {
  'member-joined': emitted,
  'member-updated': emitted,
  'member-leaving': emitted,
  'member-stayed': emitted,
  'member-time-advanced': emitted,
  'member-left': emitted,
  'member-failed': emitted,
  'member-reaped': emitted,
} satisfies Record<MemberFactKind, () => void>;

/**
 * Tracks whether a member is alive, leaving, left or failed. The machine follows Serf's rules. It accepts a join or
 * leave intent only if the intent's Lamport time is higher than the stored time. A node that disappears without a leave
 * intent counts as failed.
 *
 * The action `remember` stores the Lamport time. Every other action reports a change, and has the name of that change.
 */
export const memberMachine = setup({
  types,
  guards: {
    isNewer: ({ context, event }) =>
      (event.type === 'leave-intent' || event.type === 'join-intent') &&
      isNewerIntent(event.time, context),
    isLeaveBuffered: ({ event }) => event.type === 'node-joined' && event.intent === 'leave',
  },
  actions: {
    ...facts,
    remember: assign(({ context, event }) => ({ statusTime: statusTimeAfter(context, event) })),
  },
}).createMachine({
  id: 'member',
  initial: 'none',
  context: { statusTime: 0 },
  states: {
    none: {
      on: {
        'node-joined': [
          { guard: 'isLeaveBuffered', target: 'leaving', actions: ['member-joined', 'remember'] },
          { target: 'alive', actions: ['member-joined', 'remember'] },
        ],
      },
    },
    alive: {
      on: {
        'node-joined': { actions: 'member-joined' },
        'node-updated': { actions: 'member-updated' },
        'node-gone': { target: 'failed', actions: 'member-failed' },
        'leave-intent': {
          guard: 'isNewer',
          target: 'leaving',
          actions: ['member-leaving', 'remember'],
        },
        'join-intent': { guard: 'isNewer', actions: ['member-time-advanced', 'remember'] },
        prune: { target: 'none', actions: ['member-reaped', 'remember'] },
      },
    },
    leaving: {
      on: {
        'node-joined': { target: 'alive', actions: 'member-joined' },
        'node-updated': { actions: 'member-updated' },
        'node-gone': { target: 'left', actions: 'member-left' },
        // Store the intent's Lamport time. Otherwise each copy of the intent would look new, and be gossiped again.
        'leave-intent': { guard: 'isNewer', actions: ['member-time-advanced', 'remember'] },
        'join-intent': {
          guard: 'isNewer',
          target: 'alive',
          actions: ['member-stayed', 'remember'],
        },
        prune: { target: 'none', actions: ['member-reaped', 'remember'] },
      },
    },
    left: {
      on: {
        'node-joined': { target: 'alive', actions: 'member-joined' },
        'node-updated': { actions: 'member-updated' },
        'leave-intent': { guard: 'isNewer', actions: ['member-time-advanced', 'remember'] },
        'join-intent': { guard: 'isNewer', actions: ['member-time-advanced', 'remember'] },
        reap: { target: 'none', actions: ['member-reaped', 'remember'] },
        prune: { target: 'none', actions: ['member-reaped', 'remember'] },
      },
    },
    failed: {
      on: {
        'node-joined': { target: 'alive', actions: 'member-joined' },
        'node-updated': { actions: 'member-updated' },
        // A forced leave: a user declares that the failed member will not come back.
        'leave-intent': { guard: 'isNewer', target: 'left', actions: ['member-left', 'remember'] },
        'join-intent': { guard: 'isNewer', actions: ['member-time-advanced', 'remember'] },
        reap: { target: 'none', actions: ['member-reaped', 'remember'] },
        prune: { target: 'none', actions: ['member-reaped', 'remember'] },
      },
    },
  },
});

warnOfMissingNumbers(memberMachine, {
  'node-joined': ['intentTime'],
  'join-intent': ['time'],
  'leave-intent': ['time'],
});

function statusTimeAfter(context: MemberMachineContext, event: MemberMachineEvent): LamportTime {
  switch (event.type) {
    case 'node-joined':
      return event.intentTime;
    case 'leave-intent':
    case 'join-intent':
      return event.time;
    case 'reap':
    case 'prune':
      return 0;
    case 'node-updated':
    case 'node-gone':
      return context.statusTime;
    default:
      return event satisfies never;
  }
}
