import { expect, it, vi } from 'vitest';

import { abortable } from '../../../src/node/abort.ts';
import { Readiness } from '../../../src/node/readiness.ts';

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
