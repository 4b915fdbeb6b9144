/** When the file of registrations is written. */

import { setImmediate as nextTurn } from 'node:timers/promises';

import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { Saver, writeMsMax } from '../../../../src/agent/daemon/saver.ts';
import { Deferred } from '../../../../src/utils/deferred.ts';

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
});

afterEach(() => {
  vi.useRealTimers();
});

function open() {
  const log = {
    debug: vi.fn<() => void>(),
    info: vi.fn<() => void>(),
    warn: vi.fn<() => void>(),
    error: vi.fn<() => void>(),
  };
  const write = vi.fn<() => Promise<void>>();
  return { log, write, saver: new Saver('file', write, log) };
}

async function pass(seconds: number): Promise<void> {
  for (let count = 0; count < seconds; count += 1) {
    vi.advanceTimersByTime(1_000);
    await nextTurn();
    await nextTurn();
  }
}

it('the saver writes once for changes that come together, and at most once a second for renewals', async () => {
  const { saver, write } = open();
  await Promise.all([saver.now(), saver.now()]);
  for (let count = 0; count < 100; count += 1) saver.soon();
  expect(write).toHaveBeenCalledTimes(1);
  await pass(10);
  expect(write).toHaveBeenCalledTimes(2);
});

it('the saver writes the pending changes when it is closed, and nothing later', async () => {
  const { saver, write } = open();
  await saver.now();
  saver.soon();
  await saver.close();
  await saver.now();
  expect(write).toHaveBeenCalledTimes(2);
});

it('the saver logs a failure once, and tries until it works', async () => {
  const { saver, write, log } = open();
  write.mockRejectedValue(new Error('ENOSPC'));
  await saver.now();
  await pass(4);
  expect(saver.fault).toContain('ENOSPC');
  write.mockReset();
  await pass(10);
  expect(log.error.mock.calls).toEqual([[{}, expect.stringContaining('ENOSPC')]]);
  expect(log.info.mock.calls).toEqual([[{ failures: 5 }, 'file is written again']]);
  expect(write).toHaveBeenCalledTimes(1);
  expect(saver.fault).toBeUndefined();
});

it('the saver confirms a change during a write only after the following write', async () => {
  const { saver, write } = open();
  const [first, second] = [new Deferred(), new Deferred()];
  write.mockReturnValueOnce(first.promise).mockReturnValueOnce(second.promise);
  const confirmed = vi.fn<() => void>();
  void saver.now();
  await pass(1);
  const later = Promise.race([saver.now(), saver.now()]).then(confirmed);
  await pass(1);
  expect(write).toHaveBeenCalledTimes(1);
  first.resolve();
  await pass(1);
  expect(confirmed).not.toHaveBeenCalled();
  second.resolve();
  await later;
  expect(write).toHaveBeenCalledTimes(2);
});

it('the saver warns once of a disk that is stuck, and closes without it', async () => {
  const { saver, write, log } = open();
  write.mockReturnValue(new Deferred().promise);
  void saver.now();
  await pass(30);
  expect(log.warn.mock.calls).toEqual([[{}, saver.fault]]);
  expect(saver.fault).toContain('the disk is too slow');
  await Promise.all([saver.close(), pass(writeMsMax / 1_000)]);
});
