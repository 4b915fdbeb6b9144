import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { createActor, fromPromise } from 'xstate';
import type { AnyStateMachine } from 'xstate';
import {
  checkMachine,
  followMember,
  freezeMachine,
  lifecycleMachine,
  memberMachine,
  nodeMachine,
  statusOfCheck,
  supervisionMachine,
} from '../../../src/machines/index.ts';
import { MemberView } from '../../../src/streams/member-view.ts';
import { ManualClock } from '../../support/fakes/manual-clock.ts';

const snapshotOf = (machine: AnyStateMachine, input: unknown) =>
  createActor(machine, { input }).getSnapshot();

function warnings(): unknown[] {
  const texts: unknown[] = [];
  const spy = vi.spyOn(process, 'emitWarning').mockImplementation((text) => void texts.push(text));
  onTestFinished(() => spy.mockRestore());
  return texts;
}

describe("a machine's input", () => {
  it.each<[unknown, object, AnyStateMachine]>([
    [undefined, { intervalMs: 10_000, timeoutMs: 5_000, rise: 2, fall: 3 }, checkMachine],
    [{ intervalMs: 200, jitter: undefined }, { timeoutMs: 200, jitter: 0.1 }, checkMachine],
    [{ ttlMs: 500 }, { rise: 1, fall: 1 }, checkMachine],
    [{ ttlMs: null }, { ttlMs: undefined, fall: 3 }, checkMachine],
    [
      { intervalMs: '250', timeoutMs: Infinity },
      { intervalMs: 250, timeoutMs: Infinity },
      checkMachine,
    ],
    [{ rise: 0, fall: 1, file: 'a' }, { rise: 0, file: 'a' }, checkMachine],
    [{ freezeShare: 0.5 }, { freezeShare: 0.5, freezeWindowMs: 10_000 }, freezeMachine],
    [undefined, { restartsMax: 5, backoffMsMin: 50 }, supervisionMachine],
  ])('%o gives the context %o', (input, context, machine) => {
    const said = warnings();
    expect(snapshotOf(machine, input).context).toMatchObject(context);
    expect(said).toEqual([]);
  });

  const view = new MemberView();

  it.each<[unknown, string, AnyStateMachine]>([
    [{ intervalMs: '10s' }, "input.intervalMs is not valid: '10s'", checkMachine],
    [{ intervalMs: '' }, 'input.intervalMs', checkMachine],
    [{ interval: 1_000 }, "Did you mean 'intervalMs'?", checkMachine],
    [{ initialStatus: 'ok' }, 'input.initialStatus', checkMachine],
    [1_000, 'input is not valid', checkMachine],
    [{ freezeWindowMs: NaN }, 'input.freezeWindowMs', freezeMachine],
    [{ backoffMsMin: {} }, 'input.backoffMsMin', supervisionMachine],
    [undefined, 'input.name', followMember(view)],
    [undefined, 'name is not valid: an object', followMember(view, {} as never)],
    [{ name: 'web' }, 'not awaited', followMember(Promise.resolve(view) as never)],
    [{ ttl: 500 }, "Did you mean 'ttlMs'?", checkMachine],
  ])('%o ends the actor with "%s"', (input, text, machine) => {
    expect(snapshotOf(machine, input).error).toMatchObject({
      code: 'ERR_OPTION',
      message: expect.stringContaining(text),
    });
  });

  it.each([
    [{ timeoutMs: -1 }, 'input.timeoutMs is out of range'],
    [{ jitter: 10 }, 'input.jitter is out of range'],
  ])('%o is taken, with the warning "%s"', (input, text) => {
    const said = warnings();
    expect(snapshotOf(checkMachine, input).context).toMatchObject(input);
    expect(said).toEqual([expect.stringContaining(text)]);
  });

  it('may be left out, and a check then runs about every ten seconds', async () => {
    const clock = new ManualClock();
    const run = fromPromise(async () => true);
    const actor = createActor(checkMachine.provide({ actors: { run } }), { clock }).start();
    await clock.advance(35_000);
    expect(actor.getSnapshot().context.results).toBe(4);
    expect(statusOfCheck(actor.getSnapshot())).toBe('passing');
  });
});

it.each<[string, string, AnyStateMachine]>([
  ['alive', 'incarnation', lifecycleMachine],
  ['dead', 'incarnation', nodeMachine.provide({})],
  ['leave-intent', 'time', memberMachine],
  ['paused', 'at', freezeMachine],
  ['lost', 'at', supervisionMachine],
])('the event %s causes a warning if it lacks %s', (type, field, machine) => {
  const said = warnings();
  createActor(machine)
    .start()
    .send({ type, [field]: 1 });
  expect(said).toEqual([]);
  createActor(machine).start().send({ type });
  expect(said).toEqual([expect.stringMatching(`'${type}' .* needs a number in '${field}'`)]);
});
