import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';

import { metricTimes } from '../../../../src/agent/metrics/metric-limits.ts';
import { MetricSink } from '../../../../src/agent/metrics/metric-sink.ts';

describe('a metrics server that goes down', () => {
  beforeEach(() => void vi.useFakeTimers());
  afterEach(() => void vi.useRealTimers());

  it('is logged once, however long it stays down', async () => {
    const complain = vi.fn<(error: unknown) => void>();
    let cut: ((error: Error) => void) | undefined;
    const sink = new MetricSink({
      address: { host: '127.0.0.1', port: 8125 },
      complain,
      open: async (_address, failed) => {
        if (cut !== undefined) throw new Error('refused');
        cut = failed;
        return { send: () => undefined, close: async () => undefined };
      },
    });
    await vi.advanceTimersByTimeAsync(2 * metricTimes.complainAgainMs);
    cut?.(new Error('reset'));
    await vi.advanceTimersByTimeAsync(10 * metricTimes.retryMs);
    await sink.close();
    expect(complain.mock.calls).toEqual([[new Error('reset')]]);
  });
});
