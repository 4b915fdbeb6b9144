/** Decides whether and when a dead worker thread is restarted. */

import { assign, setup } from 'xstate';
import { backOffMs } from '../utils/back-off.ts';
import { supervisionDefaults } from '../options/machine-defaults.ts';
import { amount, readInput, warnOfMissingNumbers } from './machine-input.ts';
import type { MachineInput } from './machine-input.ts';

/** The states of `supervisionMachine`. */
export type SupervisionState = 'starting' | 'running' | 'backing-off' | 'given-up' | 'stopped';

/** The options of the supervisor. */
export interface SupervisionOptions {
  /** Maximum number of restarts in any period of `windowMs`. Beyond this limit, the supervisor gives up. */
  readonly restartsMax: number;
  readonly windowMs: number;
  /** Delay before the first restart. The delay doubles with each further crash within `windowMs`. */
  readonly backoffMsMin: number;
  /** Maximum delay before a restart. */
  readonly backoffMsMax: number;
}

/** The settings of `supervisionMachine`, and the restarts that it has counted. */
export interface SupervisionContext extends SupervisionOptions {
  /** Total number of restarts so far. */
  readonly restarts: number;
  /** The times of the crashes within the last `windowMs`, oldest first. Has at most `restartsMax + 1` entries. */
  readonly lostAt: readonly number[];
  /** How long the caller must wait in the state `backing-off`. */
  readonly backoffMs: number;
  /** The reason for the last crash. Empty before the first crash. */
  readonly reason: string;
}

/** The events that `supervisionMachine` takes. */
export type SupervisionEvent =
  /** The worker thread has started and is listening. */
  | { readonly type: 'started' }
  /** The worker died or failed to start. `at` is the time in milliseconds, from any monotonic clock. */
  | { readonly type: 'lost'; readonly at: number; readonly reason: string }
  /** The delay `backoffMs` is over. The caller must send this event, because the machine has no timer. */
  | { readonly type: 'backoff-elapsed' }
  /** The node shuts down, so there are no more restarts. */
  | { readonly type: 'stop' };

// This value is never read at run time. XState infers the machine's types from it.
const types = {} as {
  context: SupervisionContext;
  events: SupervisionEvent;
  input: MachineInput<SupervisionOptions>;
};

/**
 * Decides when to restart the worker thread. The machine normally goes from `starting` to `running`. After a crash, it
 * goes to `backing-off`, and then to `starting` again. If the very first start fails, the machine does not retry,
 * because the user must see the error. For example, the port might be in use.
 *
 * The machine has no timer. In `backing-off`, the caller must wait `context.backoffMs`, and then send
 * `backoff-elapsed`.
 */
export const supervisionMachine = setup({
  types,
  guards: {
    isFirstStart: ({ context }) => context.restarts === 0,
    canRestart: ({ context, event }) =>
      event.type === 'lost' && lossesAfter(context, event.at).length <= context.restartsMax,
  },
  actions: {
    rememberLoss: assign(({ context, event }) =>
      event.type === 'lost' ? afterLoss(context, event) : {},
    ),
    countRestart: assign({ restarts: ({ context }) => context.restarts + 1 }),
  },
}).createMachine({
  id: 'supervision',
  initial: 'starting',
  context: ({ input }) => ({
    ...readInput(input, supervisionDefaults, {
      restartsMax: amount,
      windowMs: amount,
      backoffMsMin: amount,
      backoffMsMax: amount,
    }),
    restarts: 0,
    lostAt: [],
    backoffMs: 0,
    reason: '',
  }),
  on: { stop: '.stopped' },
  states: {
    starting: {
      on: {
        started: 'running',
        lost: [
          { guard: 'isFirstStart', target: 'given-up', actions: 'rememberLoss' },
          { guard: 'canRestart', target: 'backing-off', actions: 'rememberLoss' },
          { target: 'given-up', actions: 'rememberLoss' },
        ],
      },
    },
    running: {
      on: {
        lost: [
          { guard: 'canRestart', target: 'backing-off', actions: 'rememberLoss' },
          { target: 'given-up', actions: 'rememberLoss' },
        ],
      },
    },
    'backing-off': {
      on: { 'backoff-elapsed': { target: 'starting', actions: 'countRestart' } },
    },
    'given-up': { type: 'final' },
    stopped: { type: 'final' },
  },
});

warnOfMissingNumbers(supervisionMachine, { lost: ['at'] });

function lossesAfter(context: SupervisionContext, at: number): readonly number[] {
  const recent = context.lostAt.filter((lostAt) => at - lostAt < context.windowMs);
  return [...recent, at].slice(-(context.restartsMax + 1));
}

function afterLoss(
  context: SupervisionContext,
  loss: { readonly at: number; readonly reason: string },
): Partial<SupervisionContext> {
  const lostAt = lossesAfter(context, loss.at);
  const { backoffMsMin: firstMs, backoffMsMax: maxMs } = context;
  return { lostAt, backoffMs: backOffMs(lostAt.length, { firstMs, maxMs }), reason: loss.reason };
}
