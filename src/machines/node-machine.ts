/** The SWIM machine of one node: what memberlist knows of it, ordered by incarnation. */

import { and, assign, setup } from 'xstate';
import type { NodeFactKind } from '../model/fact.ts';
import { isNewerIncarnation } from './order.ts';

/**
 * The context of the machine: the incarnation of the last accepted message; 0 if there was none.
 */
export interface NodeMachineContext {
  readonly incarnation: number;
}

/**
 * The messages about a node, and its timeouts. Plain data; the machine decides whether a message is
 * accepted.
 */
export type NodeMachineEvent =
  /**
   * An alive message. `addressChanged`: its address differs from the known one. `mayMove`: the new address is
   * acceptable. That is the case if the node had left. It is also the case if the node had failed, either long ago or
   * without answering at its old address.
   */
  | {
      readonly type: 'alive';
      readonly incarnation: number;
      readonly addressChanged: boolean;
      readonly mayMove: boolean;
    }
  /** A suspect message. `isNewAccuser`: its sender does not count towards this suspicion yet. */
  | { readonly type: 'suspect'; readonly incarnation: number; readonly isNewAccuser: boolean }
  /** A dead message. `isOwn`: the node has sent it about itself, which means that it leaves. */
  | { readonly type: 'dead'; readonly incarnation: number; readonly isOwn: boolean }
  /** Nobody refuted the suspicion of this incarnation in time. */
  | { readonly type: 'suspicion-expired'; readonly incarnation: number }
  /** The node has been gone for so long that it need not be remembered. */
  | { readonly type: 'forget' };

// Never read at run time: XState infers its types from it.
const types = {} as { context: NodeMachineContext; events: NodeMachineEvent };

/**
 * The action of each fact does nothing here: the engine emits the fact, and users can `provide`
 * their own action.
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
 * Alive, suspect, failed or left, by memberlist's rules for alive, suspect and dead messages: an
 * alive message must have a newer incarnation than the known one, an accusation at least the same.
 * Each action is the kind of a fact; `remember` stores the incarnation.
 */
export const nodeMachine = setup({
  types,
  guards: {
    // The message has a new address that is not acceptable: the name is taken.
    isConflict: ({ event }) => event.type === 'alive' && event.addressChanged && !event.mayMove,
    // A permitted move is accepted with any incarnation, because the node may have lost its old
    // one.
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
        // As in memberlist, a confirmation counts for the running suspicion, even with a newer
        // incarnation.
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
