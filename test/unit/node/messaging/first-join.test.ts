import { expect, it, onTestFinished, vi } from 'vitest';

import { FirstJoin } from '../../../../src/node/messaging/first-join.ts';

// An agent can start to try its seeds while a `join` over RPC is under way.
it('a second attempt to join keeps the events that wait for the first', () => {
  const firstJoin = new FirstJoin();
  const send = vi.fn<() => Promise<void>>().mockResolvedValue();
  firstJoin.begin();
  void firstJoin.delay(send, undefined);
  firstJoin.begin();
  expect(send).not.toHaveBeenCalled();
  firstJoin.end();
  expect(send).toHaveBeenCalledOnce();
});

it('the late end of one attempt does not end the next', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const firstJoin = new FirstJoin();
  firstJoin.begin();
  void firstJoin.delay(() => Promise.resolve(), undefined);
  firstJoin.endAfter(500);
  vi.advanceTimersByTime(499);
  expect(firstJoin.isDelaying).toBe(true);
  firstJoin.end();
  firstJoin.begin();
  vi.advanceTimersByTime(1);
  expect(firstJoin.isUnderWay).toBe(true);
});
