/** Timeouts grow with the measured round-trip time to a member. */

import { expect, it } from 'vitest';

import { RoundTrips } from '../../../../src/core/detection/round-trips.ts';
import { Harness } from '../../../support/engine/harness.ts';
import { addressOf, alive } from '../../../support/engine/messages.ts';

/** A node that has measured a round trip of 300 ms to `b`. */
function distant(): Harness {
  const node = new Harness({ probeIntervalMs: 1_000 });
  node.hear('b', alive('b'));
  node.advance(1_000, () => node.sentOf('ping').length > 0);
  node.advance(300);
  ack(node);
  node.clear();
  return node;
}

function ack(node: Harness): void {
  node.hear('b', { kind: 'ack', sequence: node.sentOf('ping')[0]!.sequence, payload: null });
}

it('the estimate of round trips ignores one slow ack, and takes an unknown member to be as far as the farthest', () => {
  const trips = new RoundTrips();
  for (const ms of [2, 400]) trips.measured('near', ms);
  trips.measured('far', 100);
  expect(['near', 'far', 'new'].map((name) => trips.ackMs(name))).toEqual([3, 150, 150]);
  for (let count = 0; count < 16; count += 1) trips.measured('near', 2);
  expect(trips.ackMs('new')).toBe(3);
});

it.each(['alive', 'failed'])(
  'a refusal confirms a verdict only when the ack is overdue (%s)',
  (status) => {
    const node = distant();
    node.hear('c', { kind: 'dead', node: 'b', incarnation: 1, from: 'c' });
    node.endStreamPing('refused');
    node.advance(320);
    if (status === 'alive') ack(node);
    node.advance(130);
    expect(node.member('b')?.status).toBe(status);
  },
);

it('a probe on demand waits for a ping by TCP, which takes two round trips', () => {
  const node = distant();
  const probe = node.command({ kind: 'probe', name: 'b' });
  node.advance(1_000, () => node.exchanges().length > 0);
  node.advance(620);
  node.endStreamPing('ack');
  expect(probe.result).toMatchObject({ value: { isSilent: false } });
});

it('a distant member keeps its name against a rival, although a proxy refuses', () => {
  const node = distant();
  node.hear('c', alive('b', 2, { port: 1 }));
  node.advance(1_000, () => node.exchanges().length > 0);
  expect(node.exchanges()[0]?.timeoutMs).toBeGreaterThan(600);
  node.endStreamPing('refused');
  node.advance(320);
  ack(node);
  expect(node.member('b')).toMatchObject({ status: 'alive', ...addressOf('b') });
});
