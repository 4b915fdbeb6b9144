/** A limit that causes no error for a caller logs a warning when it is exceeded. */

import { expect, it } from 'vitest';

import { delegateCallsMax } from '../../../src/core/membership/delegate-calls.ts';
import { Harness } from '../../support/engine/harness.ts';
import { alive } from '../../support/engine/messages.ts';

const warnings = ({ outputs }: Harness) =>
  outputs.flatMap((one) =>
    one.kind === 'note' && one.note.level === 'warn' ? [one.note.text] : [],
  );

it('a full gossip queue warns once', () => {
  const node = new Harness({ broadcastQueueMax: 2 });
  const hear = (time: number) =>
    node.hear('b', { kind: 'user-event', time, name: 'e', payload: null, coalesce: false });
  for (const time of [1, 2]) hear(time);
  expect(warnings(node)).toEqual([]);
  for (const time of [3, 4]) hear(time);
  expect(warnings(node)).toEqual([expect.stringContaining('raise broadcastQueueMax')]);
});

it('a delegate that is skipped warns once', () => {
  const consults = { alive: true, merge: false, timeoutMs: 5_000, acceptOnTimeout: true };
  const node = new Harness({ consults });
  for (let index = 0; index < delegateCallsMax; index += 1)
    node.hear('b', { ...alive('b'), node: `n${index}` });
  expect(warnings(node)).toEqual([]);
  node.hear('b', alive('b'), alive('c'));
  expect(warnings(node)).toEqual([expect.stringContaining('too many calls of delegates')]);
});
