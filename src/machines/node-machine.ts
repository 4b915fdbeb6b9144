/** SWIM's state machine for one node, as in memberlist. Messages are ordered by incarnation. */

import { and, assign, setup } from 'xstate';
import type { NodeFactKind } from '../model/fact.ts';
import { isNewerIncarnation } from './order.ts';

/** The context of `nodeMachine`: the incarnation of the last accepted message, or 0 if there was none. */
export interface NodeMachineContext {
  readonly incarnation: number;
}

/** The messages and timeouts that concern a node. The machine decides whether to accept a message. */
export type NodeMachineEvent =
  /**
   * An alive message. `addressChanged` means that its address differs from the known address. `mayMove` means that the
   * new address is acceptable. It is acceptable if the node had left, had failed long ago, or had failed and does not
   * answer at its old address.
   */
  | {
      readonly type: 'alive';
      readonly incarnation: number;
      readonly addressChanged: boolean;
      readonly mayMove: boolean;
    }
  /** A suspect message. `isNewAccuser` means that its sender has not been counted for this suspicion yet. */
  | { readonly type: 'suspect'; readonly incarnation: number; readonly isNewAccuser: boolean }
  /** A dead message. `isOwn` means that the node sent it about itself, to announce that it is leaving. */
  | { readonly type: 'dead'; readonly incarnation: number; readonly isOwn: boolean }
  /** Nobody refuted the suspicion of this incarnation in time. */
  | { readonly type: 'suspicion-expired'; readonly incarnation: number }
  /** The node has been gone for so long that SWIM can forget it. */
  | { readonly type: 'forget' };

// This value is never read at run time. XState infers the machine's types from it.
const types = {} as { context: NodeMachineContext; events: NodeMachineEvent };

/**
 * The default action, which does nothing. The engine only reads each action's name, as the kind of change to record.
 * Users can replace the actions with `provide`.
 */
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
 * Tracks by memberlist's rules whether a node is alive, suspect, failed or left. An alive message needs a higher
 * incarnation than the known one. A suspect or dead message needs at least the known incarnation. The action `remember`
 * stores the incarnation. Every other action names a fact (a recorded change).
 */
export const nodeMachine = setup({
  types,
  guards: {
    // The message has a new address, but the name still belongs to the node at the old address.
    isConflict: ({ event }) => event.type === 'alive' && event.addressChanged && !event.mayMove,
    // Whether the node has validly changed its address. Any incarnation is accepted, as the node may have lost its own.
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
        // As in memberlist, a suspect message confirms the running suspicion even if its incarnation is newer.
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
