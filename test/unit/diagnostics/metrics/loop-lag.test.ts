import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { LoopLag, lagTimes } from '../../../../src/diagnostics/metrics/loop-lag.ts';

const { idleMs, intervalMs } = lagTimes;

describe('the delay of the event loop', () => {
  /** How much later than the timers the clock is. */
  let lateMs = 0;
  const measure = () => new LoopLag(() => Date.now() + lateMs);
  const countOf = (lag: LoopLag) => lag.read().counts.reduce((sum, count) => sum + count, 0);

  beforeEach(() => {
    lateMs = 0;
    vi.useFakeTimers();
  });
  afterEach(() => vi.useRealTimers());

  it('is how much later than planned a timer ran', () => {
    const lag = measure();
    expect(countOf(lag)).toBe(0);
    vi.advanceTimersByTime(intervalMs);
    lateMs = 70;
    vi.advanceTimersByTime(2 * intervalMs);
    expect(lag.read()).toMatchObject({ sum: 70 });
    expect(countOf(lag)).toBe(3);
  });

  it('is only measured while somebody reads it', () => {
    const lag = measure();
    expect(vi.getTimerCount()).toBe(0);
    lag.read();
    vi.advanceTimersByTime(idleMs);
    expect(vi.getTimerCount()).toBe(1);
    vi.advanceTimersByTime(2 * intervalMs);
    expect(vi.getTimerCount()).toBe(0);
    const before = countOf(lag);
    vi.advanceTimersByTime(intervalMs);
    expect(countOf(lag)).toBe(before + 1);
    expect(lag.read()).toMatchObject({ sum: 0 });
    lag.stop();
  });
});
