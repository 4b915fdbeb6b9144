import { expect, it } from 'vitest';

import { BatchDispatcher } from '../../../src/workers/channel/batch-dispatcher.ts';

it('asks the delegate only the latest of several questions about one node, and yields after each', () => {
  const messages = ['a', 'b', 'a', 'a'].map((name, id) => {
    const consultation = { kind: 'alive', candidate: { name }, via: `${name}${id}` };
    return { facts: 0, message: { kind: 'consult', id, consultation } };
  });
  const asked: string[] = [];
  const listener = { askDelegate: ({ via }: { via: string }) => void asked.push(via) };
  const batch = { facts: [], messages, notes: [], answers: [] };
  const dispatcher = new BatchDispatcher(listener as never, undefined as never);
  const steps = dispatcher.dispatch(batch as never, undefined as never);
  expect(Array.from(steps, () => asked.length)).toEqual([1, 2]);
  expect(asked).toEqual(['b1', 'a3']);
});
