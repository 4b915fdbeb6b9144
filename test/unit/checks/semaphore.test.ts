/** The semaphore that limits how many checks run at once. */

import { describe, expect, it } from 'vitest';

import { checkSemaphore } from '../../../src/checks/semaphore.ts';

const { signal } = new AbortController();

describe('the slots for checks', () => {
  it('are given out in the order of the requests, one for each slot that is released', async () => {
    const semaphore = checkSemaphore(1);
    const release = await semaphore.take(signal);
    const had: string[] = [];
    const [first, ...others] = ['one', 'two', 'three'].map(async (name) => {
      const giveBack = await semaphore.take(signal);
      had.push(name);
      return giveBack;
    });
    release();
    // A second time it gives nothing back.
    release();
    const next = await first;
    expect(had).toEqual(['one']);
    next?.();
    for (const other of others) (await other)();
    expect(had).toEqual(['one', 'two', 'three']);
  });

  it('skip a waiter that has given up', async () => {
    const semaphore = checkSemaphore(1);
    const release = await semaphore.take(signal);
    const impatient = new AbortController();
    const given = semaphore.take(impatient.signal);
    const patient = semaphore.take(signal);
    impatient.abort(new Error('too late'));
    await expect(given).rejects.toThrow('too late');
    release();
    await expect(patient).resolves.toBeTypeOf('function');
  });
});
