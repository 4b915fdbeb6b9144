/** How the engine's calls of a delegate are scheduled when that delegate blocks the main thread. */

import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it, onTestFinished, vi } from 'vitest';

import { builtIns } from '../../../../src/system/built-ins/modules.ts';
import { processNow } from '../../../../src/system/time/process-now.ts';
import { BatchDispatcher } from '../../../../src/workers/channel/batch-dispatcher.ts';

/** A delegate with a timeout of 5 s, which blocks for `costMs` of virtual time in each call. */
function gate(costMs: number) {
  vi.useFakeTimers({ toFake: ['performance'] });
  const clock = vi.spyOn(builtIns, 'performance', 'get').mockReturnValue(performance);
  const seen: string[] = [];
  const listener = {
    facts: () => void seen.push('facts'),
    askDelegate: ({ via }: { via: string }) => {
      seen.push(via);
      vi.advanceTimersByTime(costMs);
    },
  };
  const dispatcher = new BatchDispatcher(listener as never, undefined as never);
  onTestFinished(() => {
    dispatcher.close();
    clock.mockRestore();
    vi.useRealTimers();
  });
  const deliver = (questions: string[], { facts = [] as object[], ageMs = 0 } = {}): void => {
    const deadlineAt = processNow() + 5_000 - ageMs;
    const messages = questions.map((via, id) => {
      const consultation = { kind: via.split(' ')[0], via };
      return { facts: 0, message: { kind: 'consult', id, consultation, deadlineAt } };
    });
    const batch = { facts, messages, notes: [], answers: [] };
    Array.from(dispatcher.dispatch(batch as never, undefined as never));
  };
  return { seen, deliver, dispatcher };
}

it('a quick delegate gets all questions at once and in order, because the next turn may be far off', () => {
  const { seen, deliver } = gate(20);
  const questions = Array.from({ length: 40 }, (_, index) => `alive ${index}`);
  deliver(questions);
  expect(seen).toEqual(questions);
});

it('near the deadline, the calls pause early enough for their verdicts to count', () => {
  const { seen, deliver } = gate(100);
  deliver(['merge a', 'merge b', 'merge c', 'merge d'], { ageMs: 4_700 });
  expect(seen).toEqual(['merge a', 'merge b']);
});

it('a delegate that blocks for a second gets one question in each turn: alive before merge, and the newest first', async () => {
  const { seen, deliver } = gate(1_100);
  deliver(['merge a', 'alive b', 'merge c']);
  deliver(['alive d', 'merge e']);
  for (const question of ['merge a', 'alive d', 'alive b', 'merge e', 'merge c']) {
    expect(seen.splice(0)).toEqual([question]);
    await nextTurn();
  }
  expect(seen).toEqual([]);
});

it('member events do not wait behind the questions', () => {
  const { seen, deliver } = gate(1_100);
  deliver(['merge a', 'merge b'], { facts: [{ name: 'c' }] });
  expect(seen).toEqual(['merge a', 'facts']);
});

it('questions that expire while they wait are dropped', async () => {
  const { seen, deliver } = gate(6_000);
  deliver(['merge a', 'merge b', 'alive c']);
  deliver(['merge d']);
  await nextTurn();
  await nextTurn();
  expect(seen).toEqual(['merge a', 'merge d']);
});

it('a batch of questions that has expired before it arrives causes only one call of the delegate', async () => {
  const { seen, deliver } = gate(0);
  deliver(['merge a', 'merge b', 'alive c'], { ageMs: 6_000 });
  await nextTurn();
  expect(seen).toEqual(['merge a']);
});

it('the delegate is not called after the node has stopped', async () => {
  const { seen, deliver, dispatcher } = gate(1_100);
  deliver(['merge a', 'merge b']);
  dispatcher.close();
  await nextTurn();
  expect(seen).toEqual(['merge a']);
});

it.each([
  { owners: 40, each: 3, steps: [16, 16, 8] },
  { owners: 3, each: 500, steps: [1, 1, 1] },
])('owners of $each services are delivered in steps of $steps', ({ owners, each, steps }) => {
  const sizes: number[] = [];
  const listener = { catalogue: (deltas: unknown[]) => void sizes.push(deltas.length) };
  const catalogue = Array.from({ length: owners }, () => ({
    entries: Array.from({ length: each }),
  }));
  const registry = { catalogue, expiries: [], runs: [], replies: [] };
  const batch = { facts: [], messages: [], notes: [], answers: [], registry };
  const dispatcher = new BatchDispatcher(listener as never, undefined as never);
  const pauses = Array.from(dispatcher.dispatch(batch as never, undefined as never));
  expect(sizes).toEqual(steps);
  expect(pauses).toHaveLength(steps.length - 1);
});
