import { Subject } from 'rxjs';
import { expect, it, vi } from 'vitest';

import { Deferred } from '../../../src/utils/deferred.ts';
import { abortable } from '../../../src/node/abort.ts';
import { Lifecycle } from '../../../src/node/lifecycle.ts';
import { Readiness } from '../../../src/node/readiness.ts';
import { unlessOutage } from '../../../src/registry/outage.ts';

it('all waits for readiness share one callback, and an abort ends only its own wait', async () => {
  const readiness = new Readiness();
  const release = readiness.hold();
  const callbacks = vi.spyOn(readiness.reached(), 'then');
  const wait = ({ signal } = new AbortController()) => abortable(readiness.reached(), signal);
  const caller = new AbortController();
  const [aborted, other] = [wait(caller), wait()];
  caller.abort(new Error('given up'));
  await expect(aborted).rejects.toThrow('given up');
  expect(callbacks).toHaveBeenCalledOnce();
  release();
  await expect(other).resolves.toBeUndefined();
  await expect(wait()).resolves.toBeUndefined();
});

it('all waits for one restart of the engine share a promise, which resolves when that restart ends', async () => {
  const lifecycle = new Lifecycle();
  lifecycle.send({ type: 'started' });
  lifecycle.send({ type: 'worker-lost' });
  const first = lifecycle.settled();
  expect(lifecycle.settled()).toBe(first);
  lifecycle.send({ type: 'worker-restored' });
  await first;
  await lifecycle.settled();
  lifecycle.send({ type: 'worker-lost' });
  const second = lifecycle.settled();
  expect(second).not.toBe(first);
  lifecycle.send({ type: 'shutdown' });
  await second;
});

it('aborted waits for a hand-over leave no subscription, and share one callback', async () => {
  const freeze$ = new Subject<never>();
  const handedOver = new Promise<void>(() => undefined);
  const callbacks = vi.spyOn(handedOver, 'then');
  for (const caller of [new AbortController(), new AbortController()]) {
    const waiting = unlessOutage({ freeze$ }, handedOver, caller.signal);
    caller.abort(new Error('given up'));
    await expect(waiting).rejects.toThrow('given up');
  }
  expect(freeze$.observed).toBe(false);
  expect(callbacks).toHaveBeenCalledOnce();
});

it.each([
  { what: 'is no signal', signal: {} as AbortSignal, text: 'Option signal is not valid' },
  { what: 'is aborted', signal: AbortSignal.abort(new Error('given up')), text: 'given up' },
])('a wait rejects if its signal $what, and a later failure is still handled', async (given) => {
  const operation = new Deferred<never>();
  const callbacks = vi.spyOn(operation.promise, 'then');
  await expect(abortable(operation.promise, given.signal)).rejects.toThrow(given.text);
  expect(callbacks.mock.calls.map(([, onRejected]) => typeof onRejected)).toEqual(['function']);
});
