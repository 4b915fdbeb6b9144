import { describe, expect, it } from 'vitest';
import { BroadcastQueue } from '../../../../src/core/gossip/broadcast-queue.ts';

const bytes = (length: number, mark = 0): Uint8Array => new Uint8Array(length).fill(mark);

function take(queue: BroadcastQueue, bytesFree: number, transmitsMax = 10): number[] {
  const parts: Uint8Array[] = [];
  queue.take(parts, { bytesFree, overhead: 2, partsMax: 255, transmitsMax });
  return parts.map((part) => part.length);
}

describe('the broadcast queue', () => {
  // Go: TestLimitedBroadcastLess
  it('sends the least-sent first, then the longest, then the newest', () => {
    const queue = new BroadcastQueue(100);
    queue.add(bytes(10, 1));
    queue.add(bytes(30, 2));
    expect(take(queue, 32)).toEqual([30]);
    queue.add(bytes(20, 3));
    expect(take(queue, 66)).toEqual([20, 10, 30]);
    const newer = new BroadcastQueue(100);
    newer.add(bytes(10, 1));
    newer.add(bytes(10, 2));
    const parts: Uint8Array[] = [];
    newer.take(parts, { bytesFree: 12, overhead: 2, partsMax: 255, transmitsMax: 10 });
    expect(parts[0]?.[0]).toBe(2);
  });

  it('fills the remaining space with the longest message that fits', () => {
    const queue = new BroadcastQueue(100);
    for (const length of [50, 40, 12, 10, 5]) queue.add(bytes(length));
    expect(take(queue, 66)).toEqual([50, 12]);
  });

  it.each([
    ['bytes', { bytesFree: 35, partsMax: 255 }],
    ['parts', { bytesFree: 100, partsMax: 2 }],
  ])('sends new messages oldest first, also after a packet had too few %s', (_, limits) => {
    const queue = new BroadcastQueue(100);
    const packetAfter = (...marks: number[]) => {
      for (const mark of marks) queue.add(bytes(10, mark));
      const parts: Uint8Array[] = [];
      queue.takeUnsent(parts, { ...limits, overhead: 2, transmitsMax: 8 }, 3);
      return parts.map(([mark]) => mark).join();
    };
    expect([packetAfter(1, 2, 3), packetAfter(4), packetAfter(5, 6)]).toEqual([
      '1,2',
      '3,4',
      '5,6',
    ]);
    expect(queue).toMatchObject({ size: 6, unsent: 0, bytes: 60, unsentBytes: 0 });
  });

  // Go: TestBroadcastFinished
  it('drops a message after its last transmission, and reports that once', () => {
    const queue = new BroadcastQueue(100);
    let finished = 0;
    queue.add(bytes(10), undefined, () => (finished += 1));
    expect(take(queue, 100, 2)).toEqual([10]);
    expect(finished).toBe(0);
    expect(take(queue, 100, 2)).toEqual([10]);
    expect(finished).toBe(1);
    expect(take(queue, 100, 2)).toEqual([]);
    expect(queue.size).toBe(0);
  });

  // Go: TestBroadcastFinished_nilNotify
  it('sends a message once when the limit is 0', () => {
    const queue = new BroadcastQueue(100);
    queue.add(bytes(10));
    expect(take(queue, 100, 0)).toEqual([10]);
    expect(queue.size).toBe(0);
  });

  it('counts no transmission if the caller gives no retransmit limit', () => {
    const queue = new BroadcastQueue(100);
    for (const length of [30, 20, 10]) queue.add(bytes(length));
    const parts: Uint8Array[] = [];
    const space = { bytesFree: 54, overhead: 2, partsMax: 255, transmitsMax: undefined };
    expect(queue.take(parts, space)).toBe(0);
    expect(parts.map((part) => part.length)).toEqual([30, 20]);
    expect(queue.size).toBe(3);
    expect(take(queue, 1000, 1)).toEqual([30, 20, 10]);
  });

  it('replaces an older message about the same node, and calls its callback', () => {
    const queue = new BroadcastQueue(100);
    let finished = 0;
    queue.add(bytes(10, 1), 'node', () => (finished += 1));
    take(queue, 100);
    queue.add(bytes(20, 2), 'node');
    expect(finished).toBe(1);
    expect(take(queue, 100)).toEqual([20]);
  });

  it('lets the callback of a replaced message add another message', () => {
    const queue = new BroadcastQueue(100);
    queue.add(bytes(10, 1), 'node', () => queue.add(bytes(30), 'other'));
    queue.add(bytes(20, 2), 'node');
    expect(take(queue, 100)).toEqual([30, 20]);
  });

  // Go: TestSerf_getQueueMax
  // Differs from TestSerf_getQueueMax: The bound is one option, `broadcastQueueMax`, which does not
  // grow with the cluster.
  it('keeps to its limit by dropping the most sent messages, oldest and shortest first', () => {
    const queue = new BroadcastQueue(3);
    let dropped = 0;
    queue.add(bytes(10), undefined, () => (dropped += 1));
    take(queue, 100);
    for (const length of [20, 30, 40]) queue.add(bytes(length));
    expect(queue.size).toBe(3);
    expect(dropped).toBe(1);
    expect(take(queue, 1000)).toEqual([40, 30, 20]);
  });

  it('stops at the number of parts that a compound can count', () => {
    const queue = new BroadcastQueue(1000);
    for (let index = 0; index < 300; index += 1) queue.add(bytes(1));
    const parts: Uint8Array[] = [];
    queue.take(parts, { bytesFree: 10_000, overhead: 2, partsMax: 255, transmitsMax: 1 });
    expect(parts).toHaveLength(255);
    expect(queue.size).toBe(45);
  });
});
