/** The lifecycle of a served service. Its three parts run side by side, because a stop can begin at any moment. */

import { assign, fromPromise, not, raise, setup, stateIn } from 'xstate';
import type { SnapshotFrom } from 'xstate';

import { backOffMs } from '../../utils/back-off.ts';
import { Deferred } from '../../utils/deferred.ts';
import { errorCode } from '../../utils/error-message.ts';
import type { Registration } from '../api.ts';

type Step = 'register' | 'drain' | 'handOver' | 'close' | 'deregister';

interface Context {
  /** The work that the states start. It gets the event that has led to its state. Only `register` may reject. */
  readonly steps: Record<Step, (event: Event) => Promise<void>>;
  readonly registered: Deferred<Registration>;
  /** The controller of `served.signal`. */
  readonly ending: AbortController;
  readonly attempts: number;
  /** What the latest failed attempt to register has thrown. */
  readonly error?: unknown;
  /** Whether the server closes after the drain. The Fastify plugin drains first, and closes later. */
  readonly mustClose?: boolean;
}

type Event =
  | { readonly type: 'listen' | 'listening' | 'attempt' | 'hand-over' }
  | { readonly type: 'close' | 'give-up' | 'retire' }
  | { readonly type: 'drain'; readonly waitsFullGrace: boolean };

function run(step: Step, target: string) {
  const input = ({ context, event }: { context: Context; event: Event }) =>
    context.steps[step].bind(undefined, event);
  return { src: 'step', input, onDone: target } as const;
}

// This value is never read at run time. XState infers the machine's types from it.
const types = {} as { context: Context; events: Event; input: Context['steps'] };

const retries = { firstMs: 1_000, maxMs: 30_000 };
const stops = { drain: 'draining', retire: 'deregistering' };
const reopen = { target: 'open', actions: 'renewPromise' } as const;

export const servedMachine = setup({
  types,
  actors: { step: fromPromise<void, () => Promise<void>>(({ input }) => input()) },
  guards: {
    handOverEnded: stateIn({ handOver: 'ended' }),
    noHandOverRuns: not(stateIn({ handOver: 'running' })),
    mustClose: ({ context }) => context.mustClose === true,
    backendFailed: ({ context }) => errorCode(context.error) === 'ERR_BACKEND',
    isOpen: stateIn({ server: 'open' }),
  },
  actions: {
    renewPromise: assign({ registered: () => new Deferred() }),
    renewSignal: assign({ ending: () => new AbortController() }),
    abortSignal: ({ context }) => context.ending.abort(),
    countAttempt: assign({ attempts: ({ context }) => context.attempts + 1 }),
  },
  delays: { backOff: ({ context }) => backOffMs(context.attempts, retries) },
}).createMachine({
  type: 'parallel',
  context: ({ input: steps }) => ({
    steps,
    registered: new Deferred(),
    ending: new AbortController(),
    attempts: 0,
  }),
  on: { close: { actions: assign({ mustClose: true }) } },
  states: {
    server: {
      initial: 'open',
      states: {
        open: { on: { ...stops, 'hand-over': 'unused', 'give-up': 'suspended' } },
        unused: { on: { ...stops, listen: reopen, 'give-up': 'suspended' } },
        suspended: {
          on: { ...stops, listen: { ...reopen, actions: ['renewPromise', 'renewSignal'] } },
        },
        draining: { invoke: run('drain', 'handingOver') },
        handingOver: {
          entry: raise({ type: 'hand-over' }),
          always: { guard: 'handOverEnded', target: 'drained', actions: 'abortSignal' },
        },
        drained: {
          tags: 'drained',
          always: { guard: 'mustClose', target: 'closing' },
          on: { retire: stops.retire },
        },
        closing: { tags: 'drained', invoke: run('close', 'deregistering') },
        deregistering: { tags: 'drained', invoke: run('deregister', 'stopped') },
        stopped: { tags: 'drained' },
      },
    },
    registration: {
      initial: 'waiting',
      states: {
        waiting: { on: { listening: 'queued' } },
        // An earlier `close` may have started `handOver`. Callers must not find the server until that has ended.
        queued: { tags: 'pending', always: { guard: 'noHandOverRuns', target: 'registering' } },
        registering: {
          tags: 'pending',
          entry: ['countAttempt', raise({ type: 'attempt' })],
          invoke: {
            ...run('register', 'registered'),
            onError: { target: 'refused', actions: assign({ error: ({ event }) => event.error }) },
          },
        },
        registered: {},
        refused: { always: { guard: 'backendFailed', target: 'retrying' } },
        retrying: { after: { backOff: { guard: 'isOpen', target: 'registering' } } },
      },
    },
    handOver: {
      initial: 'due',
      states: {
        due: { on: { 'hand-over': 'running' } },
        running: { invoke: run('handOver', 'ended') },
        ended: { on: { attempt: 'due' } },
      },
    },
  },
});

export type ServedState = SnapshotFrom<typeof servedMachine>;
