/** A backend with several servers uses the first one that answers. */

import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { firstAnswer, headStartMs } from '../../../../src/backends/transport/first-answer.ts';
import { Deferred } from '../../../../src/utils/deferred.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it.each([
  [['well', 'silent'], 'well', 0],
  [['down', 'well'], 'well', 0],
  [['silent', 'down', 'well'], 'well', headStartMs],
  [['silent', 'booting'], 'booting', 2_000],
  [['slow', 'down'], 'slow', 3_000],
  [['down', 'booting'], 'none', 0],
])(
  'a race among %j finds the server %s after %i ms, and leaves nothing running',
  async (servers, found, ms) => {
    const startedAt = Date.now();
    const silent: AbortSignal[] = [];
    const ask = async (server: string, signal: AbortSignal) => {
      if (server === 'slow') await new Promise((resolve) => void setTimeout(resolve, 3_000));
      if (server === 'down' || (server === 'booting' && Date.now() - startedAt < 2_000))
        throw new Error('refused');
      if (server !== 'silent') return;
      silent.push(signal);
      await new Deferred().promise;
    };
    const result = firstAnswer(servers, servers[0]!, new AbortController().signal, ask)
      .catch(() => ['none'])
      .then(([server]) => [server, Date.now() - startedAt]);
    await vi.advanceTimersByTimeAsync(5_000);
    expect(await result).toEqual([found, ms]);
    expect([vi.getTimerCount(), silent.filter(({ aborted }) => !aborted)]).toEqual([0, []]);
  },
);
