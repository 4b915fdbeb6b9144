/** Which timers of a probe count as timeouts, before which the driver must read all waiting packets. */

import { expect, it } from 'vitest';

import { Harness } from '../../../support/engine/harness.ts';
import { alive } from '../../../support/engine/messages.ts';

function probing(): Harness {
  const node = new Harness({ gossipNodes: 0, gossipIntervalMs: 1e9 });
  node.hear('b', alive('b'));
  node.advance(1_000, () => node.sentOf('ping').length > 0);
  return node;
}

it('the engine counts every timer of an unanswered probe as a timeout', () => {
  const node = probing();
  expect(node.engine.timeoutAt).toBe(node.now + 500);
  node.advance(500);
  expect(node.engine.timeoutAt).toBeCloseTo(node.now + 500);
});

it('the engine does not count the start of the next probe after an ack', () => {
  const node = probing();
  node.hear('b', { kind: 'ack', sequence: node.sentOf('ping')[0]?.sequence ?? 0, payload: null });
  expect(node.engine.deadline).toBe(node.now + 1_000);
  expect(node.engine.timeoutAt).toBeGreaterThan(node.now + 2_000);
});
