/** A registry starts the runs of its checks with `CheckSchedule`. It must do what `checkMachine` does by itself. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { createActor, fromPromise } from 'xstate';
import { CheckSchedule } from '../../../src/checks/check-schedule.ts';
import { checkMachine, checkRetryMs, statusOfCheck } from '../../../src/machines/check-machine.ts';
import { ManualClock } from '../../support/fakes/manual-clock.ts';
import { cases } from '../../support/runner/cases.ts';

const inputs = fc.record({
  intervalMs: fc.constantFrom(200, 1_000),
  timeoutMs: fc.constantFrom(100, 1_000, 1_500),
  jitter: fc.constantFrom(0, 0.2),
  rise: fc.integer({ min: 1, max: 2 }),
  fall: fc.integer({ min: 1, max: 2 }),
  startRuns: fc.constantFrom(0, 2, 100),
  deregisterCriticalAfterMs: fc.constantFrom(undefined, 1_100),
  resumed: fc.constantFrom(undefined, 'passing' as const),
  seed: fc.nat(),
});

const steps = <End>(ends: fc.Arbitrary<End>) =>
  fc.array(fc.record({ ms: fc.constantFrom(0, 0, 30, 100, 700, 1_200), end: ends }), {
    minLength: 1,
    maxLength: 6,
  });

const scenes = fc.record({
  input: inputs,
  turns: steps(fc.constantFrom('ok', 'ok', 'ok', 'Error', 'TimeoutError')),
  runs: steps(fc.constantFrom('passing', 'warning', 'critical', 'nonsense', 'Error')),
  stopMs: fc.integer({ min: 0, max: 6_000 }),
});

type Scene = typeof scenes extends fc.Arbitrary<infer Value> ? Value : never;

async function storyOf({ input, turns, runs, stopMs }: Scene, isScheduled: boolean) {
  const clock = new ManualClock();
  const story: string[] = [];
  const note = (text: string) => story.push(`${clock.now()} ${text}`);
  const playing = (name: string, script: Scene['turns' | 'runs']) => {
    let count = 0;
    return async (signal: AbortSignal) => {
      const { ms, end } = script[count++ % script.length] as (typeof script)[number];
      note(name);
      const noteAbort = () => note(`${name} aborted`);
      signal.addEventListener('abort', noteAbort);
      if (ms > 0) await new Promise<void>((resolve) => void clock.setTimeout(resolve, ms));
      signal.removeEventListener('abort', noteAbort);
      if (end.endsWith('Error')) throw Object.assign(new Error(name), { name: end });
      return end as never;
    };
  };
  const [turn, run] = [playing('turn', turns), playing('run', runs)];
  const actors = {
    turn: fromPromise(({ signal }) => turn(signal)),
    run: fromPromise(({ signal }) => run(signal)),
  };
  const actor = createActor(checkMachine.provide({ actors }), {
    clock,
    input: { ...input, ...(isScheduled && { ttlMs: Infinity }) },
  });
  const schedule = new CheckSchedule({
    clock,
    context: () => actor.getSnapshot().context,
    turn,
    run,
    retryMs: () => checkRetryMs,
    send: (result) => actor.send(result),
  });
  const results = new Map<number, unknown>();
  actor.subscribe({
    next: (snapshot) => {
      const { results: count, last } = snapshot.context;
      results.getOrInsert(count, [clock.now(), last, statusOfCheck(snapshot)]);
    },
    complete: () => schedule.stop(),
  });
  actor.start();
  if (isScheduled) schedule.start();
  await clock.advance(stopMs);
  actor.stop();
  await clock.advance(2_000);
  return { story, results, armed: clock.armed };
}

it('the schedule of a check starts, aborts and judges the runs as the machine does', async () => {
  await fc.assert(
    fc.asyncProperty(scenes, async (scene) => {
      expect(await storyOf(scene, true)).toEqual(await storyOf(scene, false));
    }),
    { numRuns: cases(300) },
  );
});
