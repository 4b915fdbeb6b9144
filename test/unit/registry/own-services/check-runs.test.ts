/** Check functions on the main thread. */

import { performance } from 'node:perf_hooks';

import { describe, expect, it, onTestFinished, vi } from 'vitest';

import type { CheckFunction } from '../../../../src/registry/options/check-options.ts';
import { CheckRuns } from '../../../../src/registry/own-services/check-runs.ts';
import { thisThread } from '../../../../src/system/time/heartbeat.ts';

const asked = { run: 7, id: 'log', check: 'function', timeoutMs: 1_000 };

function runs(probe: CheckFunction | undefined): CheckRuns {
  return new CheckRuns(() => probe);
}

describe('a check function', () => {
  it.each([
    [() => undefined, { status: 'passing', output: '' }],
    [() => 'warning' as const, { status: 'warning', output: '' }],
    [
      async () => ({ status: 'critical', output: 'full' }) as const,
      { status: 'critical', output: 'full' },
    ],
    [
      () => {
        throw new Error('no disk');
      },
      { status: 'critical', output: 'no disk' },
    ],
    [
      // oxlint-disable-next-line prefer-promise-reject-errors -- What users do.
      () => Promise.reject('no disk'),
      { status: 'critical', output: 'no disk' },
    ],
    [() => 'the disk is full', { status: 'critical', output: 'the disk is full' }],
    [() => null as never, { status: 'critical', output: expect.stringContaining('null') }],
  ] satisfies readonly (readonly [CheckFunction, object])[])(
    'gives the check the status and output that it returns: %#',
    async (probe, verdict) => {
      expect(await runs(probe).run(asked)).toMatchObject({ run: 7, ...verdict });
    },
  );

  it('that is missing makes its check critical', async () => {
    expect(await runs(undefined).run(asked)).toMatchObject({ status: 'critical' });
  });

  it('that hangs on a saturated thread is aborted after four minutes', async () => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    using load = vi.spyOn(performance, 'eventLoopUtilization');
    load.mockImplementation(() => {
      thisThread.progressed();
      return { active: Date.now(), idle: 0, utilization: 1 };
    });
    const probe = vi.fn<CheckFunction>(() => new Promise<never>(() => undefined));
    const result = runs(probe).run(asked);
    vi.advanceTimersByTime(239_000);
    expect(probe.mock.lastCall?.[0].aborted).toBe(false);
    vi.advanceTimersByTime(1_000);
    expect(probe.mock.lastCall?.[0].aborted).toBe(true);
    expect(await result).toMatchObject({ status: 'critical' });
  });

  it('is aborted by its signal at the timeout, and is not started again before it ends', async () => {
    vi.useFakeTimers();
    try {
      let signal: AbortSignal | undefined;
      let end = (): void => undefined;
      const checks = runs((given) => {
        signal = given;
        return new Promise<void>((resolve) => (end = resolve));
      });
      const result = checks.run(asked);
      await vi.advanceTimersByTimeAsync(999);
      expect(signal?.aborted).toBe(false);
      await vi.advanceTimersByTimeAsync(1);
      expect(await result).toMatchObject({
        status: 'critical',
        output: 'no answer within 1000 ms',
      });
      expect(signal?.aborted).toBe(true);
      expect((await checks.run(asked)).output).toMatch('not ended yet');
      end();
      await vi.advanceTimersByTimeAsync(0);
      const again = checks.run(asked);
      end();
      expect(await again).toMatchObject({ status: 'passing' });
    } finally {
      vi.useRealTimers();
    }
  });

  it('can serve several checks, whose runs are independent', async () => {
    let end = (): void => undefined;
    const ended = new Promise<void>((resolve) => (end = resolve));
    const checks = runs(() => ended);
    const results = ['log', 'api'].map((id) => checks.run({ ...asked, id }));
    end();
    expect(await Promise.all(results)).toMatchObject([
      { status: 'passing' },
      { status: 'passing' },
    ]);
  });

  it('has its output cut to a limit', async () => {
    const { output } = await runs(() => ({ status: 'passing', output: 'x'.repeat(5_000) })).run(
      asked,
    );
    expect(output).toHaveLength(4_096);
  });
});
