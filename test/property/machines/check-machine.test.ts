/** The check machine agrees with two small, independent reference models. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { createActor, fromPromise } from 'xstate';
import { checkMachine, statusOfCheck } from '../../../src/machines/index.ts';
import type { CheckMachineInput, CheckOutcome } from '../../../src/machines/index.ts';
import type { CheckStatus } from '../../../src/model/services/service.ts';
import { cases } from '../../support/runner/cases.ts';
import { ManualClock } from '../../support/fakes/manual-clock.ts';

const statuses = ['passing', 'warning', 'critical'] as const;
const status = fc.constantFrom(...statuses);
const rules = {
  rise: fc.integer({ min: 1, max: 5 }),
  fall: fc.integer({ min: 1, max: 5 }),
  initialStatus: status,
  resumed: fc.option(status, { nil: undefined }),
};
type Rules = Pick<CheckMachineInput, keyof typeof rules>;

const base: CheckMachineInput = {
  intervalMs: 1000,
  timeoutMs: 500,
  jitter: 0,
  rise: 1,
  fall: 1,
  initialStatus: 'critical',
  deregisterCriticalAfterMs: undefined,
  ttlMs: undefined,
  resumed: undefined,
  seed: 1,
};

/** The rules by looking back at the results, where the machine counts. */
function shownAfter(
  results: readonly CheckStatus[],
  { rise, fall, resumed }: Rules,
): CheckStatus[] {
  const shown: CheckStatus[] = [];
  results.forEach((result, index) => {
    const before = shown[index - 1] ?? resumed;
    const runOf = (count: number, isBad: boolean): boolean =>
      index + 1 >= count &&
      results.slice(index + 1 - count, index + 1).every((one) => (one === 'critical') === isBad);
    if (before === undefined) shown.push(result);
    else if (runOf(fall, true)) shown.push('critical');
    else if (result === 'critical') shown.push(before);
    else shown.push(before === 'critical' && !runOf(rise, false) ? 'critical' : result);
  });
  return shown;
}

describe('the thresholds `rise` and `fall` of a health check', () => {
  it('give the same status as a direct count of the latest results, for any results', async () => {
    await fc.assert(
      fc.property(fc.array(status, { maxLength: 60 }), fc.record(rules), (results, given) => {
        const actor = createActor(checkMachine, {
          clock: new ManualClock(),
          input: { ...base, ...given, ttlMs: 1000 },
        }).start();
        expect(statusOfCheck(actor.getSnapshot())).toBe(given.resumed ?? given.initialStatus);
        const shown = results.map((result) => {
          actor.send({ type: 'report', status: result, output: '' });
          return statusOfCheck(actor.getSnapshot());
        });
        actor.stop();
        expect(shown).toEqual(shownAfter(results, given));
      }),
      { numRuns: cases(500) },
    );
  });
});

/** What one run does, after so many ms; `hangs`: nothing, whatever its signal says. */
interface Run {
  readonly does: CheckStatus | 'rejects' | 'hangs';
  readonly afterMs: number;
}

const anyRuns = fc.array(
  fc.record({
    does: fc.constantFrom(...statuses, 'rejects' as const, 'hangs' as const),
    afterMs: fc.integer({ min: 0, max: 900 }),
  }),
  { minLength: 1, maxLength: 20 },
);

/** When runs begin and what comes of them, by arithmetic. */
function timetable(all: readonly Run[], intervalMs: number, timeoutMs: number) {
  let beginsAt = 0;
  return all.map(({ does, afterMs }) => {
    const row = { beginsAt, result: 'critical' as CheckStatus };
    // At the very instant the timer that was armed first goes off, and that is the timeout.
    const isLate = does === 'hangs' || afterMs >= timeoutMs;
    if (!isLate && does !== 'rejects') row.result = does;
    beginsAt += Math.max(intervalMs, isLate ? timeoutMs : afterMs);
    return row;
  });
}

describe('the runs of a health check', () => {
  it('start on time, never overlap, and end within their timeout', async () => {
    await fc.assert(
      fc.property(
        anyRuns,
        fc.integer({ min: 100, max: 1000 }),
        fc.integer({ min: 50, max: 1000 }),
        async (all, intervalMs, timeoutMs) => {
          const clock = new ManualClock();
          const begun: number[] = [];
          const open: AbortSignal[] = [];
          const machine = checkMachine.provide({
            actors: {
              run: fromPromise(({ signal }) => {
                expect(open.every(({ aborted }) => aborted)).toBe(true);
                open.push(signal);
                const run = all[begun.length] ?? { does: 'hangs', afterMs: 0 };
                begun.push(clock.now());
                return outcomeOf(run, clock).finally(() => open.splice(open.indexOf(signal), 1));
              }),
            },
          });
          const actor = createActor(machine, { clock, input: { ...base, intervalMs, timeoutMs } });
          const results: CheckStatus[] = [];
          actor.subscribe(({ context }) => {
            if (context.results > results.length && context.last !== undefined) {
              results.push(context.last.status);
            }
          });
          actor.start();
          const rows = timetable(all, intervalMs, timeoutMs);
          const last = rows.at(-1);
          await clock.advance((last?.beginsAt ?? 0) + timeoutMs);
          actor.stop();
          expect(begun.slice(0, rows.length)).toEqual(rows.map(({ beginsAt }) => beginsAt));
          expect(results.slice(0, rows.length)).toEqual(rows.map(({ result }) => result));
        },
      ),
      { numRuns: cases(60) },
    );
  });
});

function outcomeOf({ does, afterMs }: Run, clock: ManualClock): Promise<CheckOutcome> {
  return new Promise((resolve, reject) => {
    if (does === 'hangs') return;
    clock.setTimeout(() => {
      if (does === 'rejects') reject(new Error('it rejects'));
      else resolve({ status: does, output: '' });
    }, afterMs);
  });
}
