/** When the file of registrations is written. */

import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { Saver } from '../../../../src/agent/daemon/saver.ts';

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
  const write = vi.fn<() => void>();
  return { log, write, saver: new Saver('file', write, log) };
}

it('writes once for changes that come together, and at most once a second for renewals', async () => {
  const { saver, write } = open();
  await Promise.all([saver.now(), saver.now()]);
  for (let count = 0; count < 100; count += 1) saver.soon();
  expect(write).toHaveBeenCalledTimes(1);
  vi.advanceTimersByTime(10_000);
  expect(write).toHaveBeenCalledTimes(2);
});

it('writes what is due when it is closed, and nothing later', async () => {
  const { saver, write } = open();
  await saver.now();
  saver.soon();
  saver.close();
  await saver.now();
  expect(write).toHaveBeenCalledTimes(2);
});

it('logs a failure once, and tries until it works', async () => {
  const { saver, write, log } = open();
  write.mockImplementation(() => {
    throw new Error('ENOSPC');
  });
  await saver.now();
  vi.advanceTimersByTime(4_000);
  write.mockReset();
  vi.advanceTimersByTime(10_000);
  expect(log.error.mock.calls).toEqual([[{}, expect.stringContaining('ENOSPC')]]);
  expect(log.info.mock.calls).toEqual([[{ failures: 5 }, 'file is written again']]);
  expect(write).toHaveBeenCalledTimes(1);
});
