/** SWIM's state machine for one node, as in memberlist. Messages are ordered by incarnation. */

import { and, assign, setup } from 'xstate';
import type { NodeFactKind } from '../model/members/fact.ts';
import { warnOfMissingNumbers } from './machine-input.ts';
import { isNewerIncarnation } from './order.ts';

/** The context of `nodeMachine`: the incarnation of the last accepted message, or 0 if there was none. */
export interface NodeMachineContext {
  readonly incarnation: number;
}

/** The messages and timeouts that concern a node. The machine decides whether to accept a message. */
export type NodeMachineEvent =
  /**
   * An alive message. `addressChanged` means that the message's address differs from the known address. `mayMove` means
   * that the node is allowed to change its address. `mayMove` is true in three cases: the node has left; the node
   * failed long ago; or the node has failed and does not answer at its old address.
   */
  | {
      readonly type: 'alive';
      readonly incarnation: number;
      readonly addressChanged: boolean;
      readonly mayMove: boolean;
    }
  /** A suspect message. `isNewAccuser` means that the sender has not yet raised or confirmed this suspicion. */
  | { readonly type: 'suspect'; readonly incarnation: number; readonly isNewAccuser: boolean }
  /** A dead message. `isOwn` means that the node itself sent the message, to announce its own leave. */
  | { readonly type: 'dead'; readonly incarnation: number; readonly isOwn: boolean }
  /** The suspicion timed out: the node did not refute it. `incarnation` is the suspected incarnation. */
  | { readonly type: 'suspicion-expired'; readonly incarnation: number }
  /** The node has been gone for so long that SWIM can forget it. */
  | { readonly type: 'forget' };

// This value is never read at run time. XState infers the machine's types from it.
const types = {} as { context: NodeMachineContext; events: NodeMachineEvent };

/** The default for each action in `facts`. It does nothing. Users can replace an action with XState's `provide`. */
const emitted = (): void => {};

const facts = {
  'node-joined': emitted,
  'node-refreshed': emitted,
  'node-refuted': emitted,
  'node-suspected': emitted,
  'suspicion-confirmed': emitted,
  'node-failed': emitted,
  'node-left': emitted,
  'node-forgotten': emitted,
  'name-conflicted': emitted,
} satisfies Record<NodeFactKind, () => void>;

/**
 * Tracks whether a node is alive, suspect, failed or left, by memberlist's rules. An alive message is accepted if its
 * incarnation is higher than the stored incarnation. For a suspect or dead message, an equal incarnation is enough. The
 * action `remember` stores the incarnation. Every other action is named after the change that it reports.
 */
export const nodeMachine = setup({
  types,
  guards: {
    // The message has a new address, but the name still belongs to the node at the old address.
    isConflict: ({ event }) => event.type === 'alive' && event.addressChanged && !event.mayMove,
    // The node is back at a new address. Accept any incarnation, because a restart may have reset the incarnation.
    hasMoved: ({ event }) => event.type === 'alive' && event.addressChanged && event.mayMove,
    isNewer: ({ context, event }) => event.type !== 'forget' && isNewerIncarnation(event, context),
    isCurrent: ({ context, event }) =>
      event.type !== 'forget' && event.incarnation >= context.incarnation,
    isNewAccuser: ({ event }) => event.type === 'suspect' && event.isNewAccuser,
    isOwn: ({ event }) => event.type === 'dead' && event.isOwn,
  },
  actions: {
    ...facts,
    remember: assign(({ event }) => ({
      incarnation: event.type === 'forget' ? 0 : event.incarnation,
    })),
  },
}).createMachine({
  id: 'node',
  initial: 'unknown',
  context: { incarnation: 0 },
  states: {
    unknown: {
      on: {
        alive: { guard: 'isNewer', target: 'alive', actions: ['node-joined', 'remember'] },
      },
    },
    alive: {
      on: {
        alive: [
          { guard: 'isConflict', actions: 'name-conflicted' },
          { guard: 'isNewer', actions: ['node-refreshed', 'remember'] },
        ],
        suspect: {
          guard: 'isCurrent',
          target: 'suspect',
          actions: ['node-suspected', 'remember'],
        },
        dead: [
          {
            guard: and(['isCurrent', 'isOwn']),
            target: 'left',
            actions: ['node-left', 'remember'],
          },
          { guard: 'isCurrent', target: 'failed', actions: ['node-failed', 'remember'] },
        ],
      },
    },
    suspect: {
      on: {
        alive: [
          { guard: 'isConflict', actions: 'name-conflicted' },
          { guard: 'isNewer', target: 'alive', actions: ['node-refuted', 'remember'] },
        ],
        // Another node confirms the suspicion. As in memberlist, the stored incarnation does not change.
        suspect: { guard: and(['isCurrent', 'isNewAccuser']), actions: 'suspicion-confirmed' },
        dead: [
          {
            guard: and(['isCurrent', 'isOwn']),
            target: 'left',
            actions: ['node-left', 'remember'],
          },
          { guard: 'isCurrent', target: 'failed', actions: ['node-failed', 'remember'] },
        ],
        'suspicion-expired': {
          guard: 'isCurrent',
          target: 'failed',
          actions: ['node-failed', 'remember'],
        },
      },
    },
    failed: {
      on: {
        alive: [
          { guard: 'isConflict', actions: 'name-conflicted' },
          { guard: 'hasMoved', target: 'alive', actions: ['node-joined', 'remember'] },
          { guard: 'isNewer', target: 'alive', actions: ['node-joined', 'remember'] },
        ],
        forget: { target: 'unknown', actions: ['node-forgotten', 'remember'] },
      },
    },
    left: {
      on: {
        alive: [
          { guard: 'isConflict', actions: 'name-conflicted' },
          { guard: 'hasMoved', target: 'alive', actions: ['node-joined', 'remember'] },
          { guard: 'isNewer', target: 'alive', actions: ['node-joined', 'remember'] },
        ],
        forget: { target: 'unknown', actions: ['node-forgotten', 'remember'] },
      },
    },
  },
});

warnOfMissingNumbers(nodeMachine, {
  alive: ['incarnation'],
  suspect: ['incarnation'],
  dead: ['incarnation'],
  'suspicion-expired': ['incarnation'],
});
