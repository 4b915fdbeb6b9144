/** The lifecycle of the local node. One actor on the main thread runs this machine and feeds `state$`. */

import { assign, setup } from 'xstate';

/**
 * The lifecycle state of the local node. In `restarting`, the worker thread has died and is being replaced. Other nodes
 * might not notice the restart. `shutdown` is the final state, with or without a graceful leave.
 */
export type LocalNodeState = 'starting' | 'alive' | 'leaving' | 'left' | 'restarting' | 'shutdown';

/** Why a node was shut down. `detail` is a text for humans. */
export interface LocalNodeEnd {
  readonly reason: 'requested' | 'start-failed' | 'name-lost' | 'worker-lost';
  readonly detail: string;
}

/**
 * The context of `localNodeMachine`. `isLeaving` records that a leave was requested, so that the leave continues after
 * a restart of the worker thread. `end` is set in the state `shutdown`.
 */
export interface LocalNodeContext {
  readonly isLeaving: boolean;
  readonly end: LocalNodeEnd | undefined;
}

/** The events that move the local node through its lifecycle. */
export type LocalNodeEvent =
  /** The sockets are open, and the node has announced itself. */
  | { readonly type: 'started' }
  /** The node could not start; `detail` says why. */
  | { readonly type: 'start-failed'; readonly detail: string }
  /** The user has asked the node to leave. */
  | { readonly type: 'leave' }
  /** The leave was announced to the other nodes. */
  | { readonly type: 'leave-finished' }
  /** The worker thread died and is being replaced. */
  | { readonly type: 'worker-lost' }
  /** A new worker thread has taken over, with the same node name. */
  | { readonly type: 'worker-restored' }
  /** The worker thread died too often, so it is not restarted. */
  | { readonly type: 'worker-given-up'; readonly detail: string }
  /** Another node with the same name won the vote on the name conflict. */
  | { readonly type: 'name-lost'; readonly detail: string }
  /** The user shuts the node down at once, without a leave. */
  | { readonly type: 'shutdown' };

// This value is never read at run time. XState infers the machine's types from it.
const types = {} as {
  context: LocalNodeContext;
  events: LocalNodeEvent;
  output: LocalNodeEnd | undefined;
};

/** The events that shut the node down in any state, even while it is starting. */
const ends = {
  shutdown: { target: '.shutdown', actions: 'end' },
  'name-lost': { target: '.shutdown', actions: 'end' },
  'worker-given-up': { target: '.shutdown', actions: 'end' },
} as const;

/**
 * The lifecycle of the local node: starting → alive → leaving → left → shutdown. While a crashed worker thread is being
 * replaced, the state is `restarting`. A crash in the state `left` shuts the node down, because a restart would mean
 * joining the cluster again. The machine's output is a {@link LocalNodeEnd}.
 */
export const localNodeMachine = setup({
  types,
  guards: { isLeaving: ({ context }) => context.isLeaving },
  actions: {
    beginLeave: assign({ isLeaving: true }),
    end: assign(({ event }) => ({ end: endOf(event) })),
  },
}).createMachine({
  id: 'local-node',
  initial: 'starting',
  context: { isLeaving: false, end: undefined },
  output: ({ context }) => context.end,
  on: ends,
  states: {
    starting: {
      on: {
        started: 'alive',
        'start-failed': { target: 'shutdown', actions: 'end' },
      },
    },
    alive: {
      on: {
        leave: { target: 'leaving', actions: 'beginLeave' },
        'worker-lost': 'restarting',
      },
    },
    leaving: {
      on: {
        'leave-finished': 'left',
        'worker-lost': 'restarting',
      },
    },
    left: {
      on: {
        'worker-lost': { target: 'shutdown', actions: 'end' },
      },
    },
    restarting: {
      on: {
        leave: { actions: 'beginLeave' },
        'worker-restored': [{ guard: 'isLeaving', target: 'leaving' }, { target: 'alive' }],
      },
    },
    shutdown: { type: 'final' },
  },
});

function endOf(event: LocalNodeEvent): LocalNodeEnd | undefined {
  switch (event.type) {
    case 'shutdown':
      return { reason: 'requested', detail: 'shut down by its user' };
    case 'start-failed':
      return { reason: 'start-failed', detail: event.detail };
    case 'name-lost':
      return { reason: 'name-lost', detail: event.detail };
    case 'worker-given-up':
      return { reason: 'worker-lost', detail: event.detail };
    case 'worker-lost':
      return { reason: 'worker-lost', detail: 'the thread died after the node had left' };
    case 'started':
    case 'leave':
    case 'leave-finished':
    case 'worker-restored':
      return undefined;
    default:
      return event satisfies never;
  }
}
