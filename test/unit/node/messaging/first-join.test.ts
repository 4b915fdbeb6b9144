/** An agent can start to try its seeds while a `join` over RPC is under way. */

import { expect, it, vi } from 'vitest';

import { FirstJoin } from '../../../../src/node/messaging/first-join.ts';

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
