/** Of two intents about a member the later one wins; an earlier or an equal one changes nothing. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { getInitialSnapshot, transition } from 'xstate';
import { memberMachine } from '../../../src/machines/index.ts';
import { Harness } from '../../support/engine/harness.ts';
import { addressOf, alive } from '../../support/engine/messages.ts';
import { cases } from '../../support/runner/cases.ts';
import { merge } from './merging.ts';

interface Intent {
  readonly kind: 'join-intent' | 'leave-intent';
  readonly time: number;
}

/** Whether a node told of a change, and whether it passed the intent on. */
interface Effect {
  readonly isTold: boolean;
  readonly isPassedOn: boolean;
}

const intents = fc.array(
  fc.record({
    kind: fc.constantFrom('join-intent' as const, 'leave-intent' as const),
    // Few times, so that equal ones are common.
    time: fc.integer({ min: 1, max: 6 }),
  }),
  { minLength: 1, maxLength: 12 },
);

/** The latest intent; of several of the same time the one that was heard first. */
function winner(heard: readonly Intent[]): Intent | undefined {
  return heard.toSorted((one, other) => other.time - one.time)[0];
}

const standing = { 'join-intent': 'alive', 'leave-intent': 'leaving' } as const;

function hear(node: Harness, { kind, time }: Intent): Effect {
  const queued = node.engine.stats().intentQueue;
  const about = { node: 'x', time };
  const outputs = node.hear(
    'w',
    kind === 'join-intent' ? { kind, ...about } : { kind, ...about, prune: false },
  );
  return {
    isTold: outputs.some((output) => output.kind === 'fact'),
    isPassedOn: node.engine.stats().intentQueue > queued,
  };
}

/** Whether the one at `index` is later than all before it. */
function isNews(heard: readonly Intent[], index: number): boolean {
  const before = heard.slice(0, index).map(({ time }) => time);
  return (heard[index]?.time ?? 0) > Math.max(0, ...before);
}

it('if a member’s intents to join or leave conflict, the later Lamport time wins', async () => {
  await fc.assert(
    fc.property(intents, (heard) => {
      const node = new Harness();
      node.hear('w', alive('x'));
      for (const [index, intent] of heard.entries()) {
        const { kind, time } = winner(heard.slice(0, index + 1)) ?? intent;
        const isLater = isNews(heard, index);
        expect(hear(node, intent)).toEqual({ isTold: isLater, isPassedOn: isLater });
        expect(node.member('x')).toMatchObject({ memberState: standing[kind], statusTime: time });
      }
    }),
    { numRuns: cases(200) },
  );
});

it('the later intent also wins if both arrive before the member is known', async () => {
  await fc.assert(
    fc.property(intents, (heard) => {
      const node = new Harness();
      for (const [index, intent] of heard.entries()) {
        expect(hear(node, intent)).toEqual({ isTold: false, isPassedOn: isNews(heard, index) });
      }
      node.hear('w', alive('x'));
      const { kind, time } = winner(heard) as Intent;
      expect(node.member('x')).toMatchObject({ memberState: standing[kind], statusTime: time });
    }),
    { numRuns: cases(200) },
  );
});

it('the later intent also wins if some arrive by push/pull', async () => {
  // Of two at one time the first would win, and that need not be the same one on both nodes.
  const distinct = intents.map((drawn) => [
    ...new Map(drawn.map((each) => [each.time, each])).values(),
  ]);
  await fc.assert(
    fc.property(distinct, fc.nat(12), (said, first) => {
      const [node, other] = [new Harness(), new Harness({ name: 'b', advertise: addressOf('b') })];
      for (const each of [node, other]) each.hear('w', alive('x'));
      for (const intent of said.slice(0, first)) hear(other, intent);
      merge(node, other);
      for (const intent of said) hear(node, intent);
      const { kind, time } = winner(said) as Intent;
      expect(node.member('x')).toMatchObject({ memberState: standing[kind], statusTime: time });
    }),
    { numRuns: cases(200) },
  );
});

it('the later intent also wins in the exported memberMachine', async () => {
  await fc.assert(
    fc.property(intents, (heard) => {
      const joined = { type: 'node-joined', intent: undefined, intentTime: 0 } as const;
      let [state] = transition(memberMachine, getInitialSnapshot(memberMachine), joined);
      for (const [index, { kind, time }] of heard.entries()) {
        const [next, actions] = transition(memberMachine, state, { type: kind, time });
        const won = winner(heard.slice(0, index + 1)) as Intent;
        expect(actions.length > 0).toBe(isNews(heard, index));
        expect(next.value).toBe(standing[won.kind]);
        expect(next.context.statusTime).toBe(won.time);
        state = next;
      }
    }),
    { numRuns: cases(200) },
  );
});

it('only a later leave intent turns a failed member into one that has left', async () => {
  await fc.assert(
    fc.property(intents, intents, (before, after) => {
      const node = new Harness();
      node.hear('w', alive('x'));
      for (const intent of before) hear(node, intent);
      const isLeaving = node.member('x')?.memberState === 'leaving';
      node.hearAndVerify('w', { kind: 'dead', incarnation: 1, node: 'x', from: 'w' });
      for (const intent of after) hear(node, intent);
      const all = [...before, ...after];
      const isDeclaredLeft = after.some(({ kind }, index) => {
        return kind === 'leave-intent' && isNews(all, before.length + index);
      });
      expect(node.member('x')?.memberState).toBe(isLeaving || isDeclaredLeft ? 'left' : 'failed');
    }),
    { numRuns: cases(200) },
  );
});
