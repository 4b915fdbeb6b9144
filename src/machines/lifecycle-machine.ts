/** The lifecycle of one member as users see it. It combines the member's SWIM state and its Serf state. */

import { and, assign, setup } from 'xstate';
import {
  advanced,
  withClaim,
  swimStepOf,
  isIntent,
  joinedWith,
  bufferedIntentOf,
} from './lifecycle-memory.ts';
import type { LifecycleContext, LifecycleEvent } from './lifecycle-memory.ts';
import { warnOfMissingNumbers } from './machine-input.ts';
import { isLatestIntent, isNewerIntent } from './order.ts';
import { memberTable } from './tables.ts';

// This value is never read at run time. XState infers the machine's types from it.
const types = {} as { context: LifecycleContext; events: LifecycleEvent };

/** The default entry action for all states. This action does nothing. Users can replace it with `provide`. */
const entered = (): void => {};

const effects = {
  onNone: entered,
  onAlive: entered,
  onSuspect: entered,
  onLeaving: entered,
  onLeft: entered,
  onFailed: entered,
};

/**
 * Tracks the status of one member: alive, suspect, leaving, left, failed, or `none` (not a member). It combines the
 * rules of `nodeMachine` and `memberMachine`. Send it the gossip messages about the member as events. The machine has
 * no timers, so send timeouts as events too.
 *
 * `dead` from another member and `suspicion-expired` are verdicts, which the machine takes at once. A running node first
 * verifies them with its own pings. It also ignores an `alive` of a member that has left, unless its incarnation is higher.
 *
 * Alive, suspect and dead messages are ordered by incarnation. Join and leave intents are ordered by Lamport time.
 */
export const lifecycleMachine = setup({
  types,
  guards: {
    /** Whether `nodeMachine` accepts the message. */
    isBelieved: ({ context, event }) => swimStepOf(context, event)?.remembers === true,
    isNewer: ({ context, event }) => isIntent(event) && isNewerIntent(event.time, context),
    isLatest: ({ context, event }) => isIntent(event) && isLatestIntent(event, context.intent),
    /** Whether the node's leave intent arrived before the node became a member. */
    isLeaveKept: ({ context }) =>
      memberTable.step('none', joinedWith(context), context)?.target === 'leaving',
    isSuspected: ({ context }) => context.node === 'suspect',
    isPruned: ({ context }) => context.isPruned,
    prunes: ({ event }) => event.type === 'leave-intent' && event.prune === true,
  },
  actions: {
    ...effects,
    /** Updates the context from an accepted SWIM message, in the same way as `nodeMachine`. */
    believe: assign(({ context, event }) => withClaim(context, event)),
    /** Runs when the member joins. Applies any join or leave intent that arrived earlier. */
    join: assign(({ context }) => memberTable.remember(context, joinedWith(context))),
    advance: assign(({ context, event }) => (isIntent(event) ? advanced(context, event) : {})),
    keep: assign(({ event }) => (isIntent(event) ? { intent: bufferedIntentOf(event) } : {})),
    drop: assign({ intent: undefined }),
    release: assign({ statusTime: 0, isPruned: false }),
  },
}).createMachine({
  id: 'lifecycle',
  description: 'The life of one member of the cluster, as the other members see it.',
  initial: 'none',
  context: {
    node: 'unknown',
    incarnation: 0,
    address: undefined,
    statusTime: 0,
    intent: undefined,
    isPruned: false,
  },
  on: {
    'intent-expired': {
      actions: 'drop',
      description: 'The intent that arrived before the member has expired.',
    },
  },
  states: {
    none: {
      description: 'The node does not know the member, or has forgotten it.',
      entry: 'onNone',
      on: {
        alive: [
          {
            guard: and(['isBelieved', 'isLeaveKept']),
            target: 'leaving',
            actions: ['believe', 'join'],
            description: 'The member joins, but its leave intent has already arrived.',
          },
          {
            guard: 'isBelieved',
            target: 'alive',
            actions: ['believe', 'join'],
            description: 'The member joins or returns.',
          },
        ],
        'join-intent': {
          guard: 'isLatest',
          actions: 'keep',
          description: 'The intent is kept until the member joins.',
        },
        'leave-intent': {
          guard: 'isLatest',
          actions: 'keep',
          description: 'The intent is kept until the member joins.',
        },
        forget: {
          guard: 'isBelieved',
          actions: 'believe',
          description:
            'SWIM forgets the member, so its next alive message may have any incarnation.',
        },
      },
    },
    alive: {
      description: 'The member answers probes.',
      entry: 'onAlive',
      on: {
        alive: {
          guard: 'isBelieved',
          actions: 'believe',
          description: 'The member announces itself again, possibly with other tags.',
        },
        suspect: {
          guard: 'isBelieved',
          target: 'suspect',
          actions: 'believe',
          description: 'A node could not reach the member.',
        },
        dead: {
          guard: 'isBelieved',
          target: 'failed',
          actions: 'believe',
          description: 'The member is declared dead, and has not announced a leave.',
        },
        'join-intent': {
          guard: 'isNewer',
          actions: 'advance',
          description: 'The state stays the same, but older intents no longer count.',
        },
        'leave-intent': {
          guard: 'isNewer',
          target: 'leaving',
          actions: 'advance',
          description: 'The member announces a leave, or is forced to leave.',
        },
      },
    },
    suspect: {
      description:
        'A node could not reach the member. The member has a few seconds to refute this.',
      entry: 'onSuspect',
      on: {
        alive: {
          guard: 'isBelieved',
          target: 'alive',
          actions: 'believe',
          description: 'The member refutes the suspicion.',
        },
        dead: {
          guard: 'isBelieved',
          target: 'failed',
          actions: 'believe',
          description: 'Another node has declared the member dead.',
        },
        'suspicion-expired': {
          guard: 'isBelieved',
          target: 'failed',
          actions: 'believe',
          description: 'The member did not refute the suspicion in time.',
        },
        'join-intent': {
          guard: 'isNewer',
          actions: 'advance',
          description: 'The state stays the same, but older intents no longer count.',
        },
        'leave-intent': {
          guard: 'isNewer',
          target: 'leaving',
          actions: 'advance',
          description: 'The member announces a leave, or is forced to leave.',
        },
      },
    },
    leaving: {
      description:
        'The member has announced a leave, but is still running. It may also be suspected.',
      entry: 'onLeaving',
      on: {
        alive: {
          guard: 'isBelieved',
          actions: 'believe',
          description: 'The member announces itself again, possibly with other tags.',
        },
        suspect: {
          guard: 'isBelieved',
          actions: 'believe',
          description: 'A node could not reach the member, which may be gone already.',
        },
        dead: [
          {
            guard: and(['isBelieved', 'isPruned']),
            target: 'none',
            actions: ['believe', 'release'],
            description: 'The member is gone, and is pruned.',
          },
          {
            guard: 'isBelieved',
            target: 'left',
            actions: 'believe',
            description: 'The member has left, after announcing it.',
          },
        ],
        'suspicion-expired': [
          {
            guard: and(['isBelieved', 'isPruned']),
            target: 'none',
            actions: ['believe', 'release'],
            description: 'The member no longer answers, and is pruned.',
          },
          {
            guard: 'isBelieved',
            target: 'left',
            actions: 'believe',
            description: 'The member no longer answers, as expected after its leave intent.',
          },
        ],
        'join-intent': [
          {
            guard: and(['isNewer', 'isSuspected']),
            target: 'suspect',
            actions: 'advance',
            description: 'A later join intent cancels the leave, but the member is suspected.',
          },
          {
            guard: 'isNewer',
            target: 'alive',
            actions: 'advance',
            description: 'A later join intent cancels the leave.',
          },
        ],
        'leave-intent': {
          guard: 'isNewer',
          actions: 'advance',
          description: 'The state stays the same, but older intents no longer count.',
        },
      },
    },
    left: {
      description: 'The member has left, after announcing it.',
      entry: 'onLeft',
      on: {
        alive: {
          guard: 'isBelieved',
          target: 'alive',
          actions: 'believe',
          description: 'The member returns.',
        },
        forget: {
          guard: 'isBelieved',
          actions: 'believe',
          description:
            'SWIM forgets the member, so its next alive message may have any incarnation.',
        },
        'join-intent': {
          guard: 'isNewer',
          actions: 'advance',
          description: 'The state stays the same, but older intents no longer count.',
        },
        'leave-intent': [
          {
            guard: and(['isNewer', 'prunes']),
            target: 'none',
            actions: 'release',
            description: 'A node prunes the member.',
          },
          {
            guard: 'isNewer',
            actions: 'advance',
            description: 'The state stays the same, but older intents no longer count.',
          },
        ],
        reap: {
          target: 'none',
          actions: 'release',
          description: 'The member has been gone for the retention time, by default a day.',
        },
      },
    },
    failed: {
      description: 'The member is gone, without having announced a leave.',
      entry: 'onFailed',
      on: {
        alive: {
          guard: 'isBelieved',
          target: 'alive',
          actions: 'believe',
          description: 'The member returns.',
        },
        forget: {
          guard: 'isBelieved',
          actions: 'believe',
          description:
            'SWIM forgets the member, so its next alive message may have any incarnation.',
        },
        'join-intent': {
          guard: 'isNewer',
          actions: 'advance',
          description: 'The state stays the same, but older intents no longer count.',
        },
        'leave-intent': [
          {
            guard: and(['isNewer', 'prunes']),
            target: 'none',
            actions: 'release',
            description: 'A node prunes the member.',
          },
          {
            guard: 'isNewer',
            target: 'left',
            actions: 'advance',
            description: 'A force-leave declares that the member will not return.',
          },
        ],
        reap: {
          target: 'none',
          actions: 'release',
          description: 'The member has been gone for the retention time, by default a day.',
        },
      },
    },
  },
});

warnOfMissingNumbers(lifecycleMachine, {
  alive: ['incarnation'],
  suspect: ['incarnation'],
  dead: ['incarnation'],
  'suspicion-expired': ['incarnation'],
  'join-intent': ['time'],
  'leave-intent': ['time'],
});
