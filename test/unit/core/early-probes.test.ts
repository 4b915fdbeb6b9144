/** An idle node starts its next probe when a ping has woken it anyway. */

import { expect, it } from 'vitest';

import { Harness, alive } from './harness.ts';

const probes = (node: Harness): number => node.sentOf('ping').length;

function acknowledge(node: Harness): void {
  const sequence = node.sentOf('ping').at(-1)?.sequence ?? 0;
  node.hear('b', { kind: 'ack', sequence, payload: null });
}

function ping(node: Harness): void {
  const source = { sourceAddress: new Uint8Array(0), sourcePort: 0, sourceNode: '' };
  node.hear('b', { kind: 'ping', sequence: 1, node: 'a', ...source });
}

/** A node without broadcasts, whose regular probe has just been answered. */
function idle(others = ['b', 'c', 'd', 'e']): Harness {
  const node = new Harness({ pushPullIntervalMs: 0 });
  node.hear('b', ...others.map((name) => alive(name)));
  for (let count = 0; count < 5; count += 1) {
    node.advance(1_001, () => probes(node) > count);
    acknowledge(node);
  }
  node.clear();
  return node;
}

it('probes at a ping, and keeps the times of the later probes', () => {
  const node = idle();
  node.advance(300);
  ping(node);
  expect(node.sent.map(({ message }) => message.kind)).toEqual(['ack', 'ping']);
  acknowledge(node);
  node.advance(1_699);
  expect(probes(node)).toBe(1);
  node.advance(2);
  expect(probes(node)).toBe(2);
});

it('waits for its timer in a cluster of fewer than five nodes', () => {
  const node = idle(['b', 'c', 'd']);
  node.advance(300);
  ping(node);
  expect(probes(node)).toBe(0);
});

it('probes once per interval, however many pings arrive', () => {
  const node = idle();
  for (let ms = 0; ms < 10_000; ms += 40) {
    node.advance(40);
    ping(node);
    acknowledge(node);
  }
  expect(probes(node)).toBe(10);
});

it('gives an early probe a whole interval before it suspects the member', () => {
  const node = idle();
  node.advance(300);
  ping(node);
  const target = node.sentOf('ping')[0]?.node ?? '';
  node.advance(999);
  ping(node);
  expect([probes(node), node.member(target)?.nodeState]).toEqual([1, 'alive']);
  node.advance(2);
  expect(node.member(target)?.nodeState).toBe('suspect');
});

it('does not catch up on the probes that it missed in a pause', () => {
  const node = idle();
  node.now += 5_000;
  ping(node);
  expect(probes(node)).toBe(0);
  node.input({ kind: 'timer' });
  acknowledge(node);
  ping(node);
  node.advance(999);
  expect(probes(node)).toBe(1);
});
