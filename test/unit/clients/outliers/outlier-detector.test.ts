/** What clients see when one of ten instances is faulty, with and without outlier detection. */

import { describe, expect, it } from 'vitest';

import type { ClientOptions } from '../../../../src/clients/client-options.ts';
import { InstanceRecords } from '../../../../src/clients/balancing/instance-records.ts';
import { OutlierDetector } from '../../../../src/clients/outliers/outlier-detector.ts';
import { parseOutlierDetection } from '../../../../src/clients/outliers/outlier-options.ts';
import type { OutlierDetectionOptions } from '../../../../src/clients/outliers/outlier-options.ts';
import type { Measurement } from '../../../../src/clients/balancing/measurement.ts';
import { simulateClient } from '../../../support/simulation/client-simulation.ts';
import type { Answer, Outcome } from '../../../support/simulation/client-simulation.ts';
import { instanceAt } from '../../../support/fakes/fake-registry.ts';

/** Five minutes of 100 requests a second; the first instance is ill throughout. */
function fiveMinutes(
  ill: Answer,
  outlierDetection: ClientOptions['outlierDetection'] = false,
): Outcome {
  return simulateClient({
    instances: 10,
    requestsPerSecond: 100,
    seconds: 300,
    timeoutMs: 1_000,
    answer: (port) => (port === 1 ? ill : undefined),
    options: { strategy: 'random', outlierDetection },
  });
}

describe('of ten instances', () => {
  it.each([
    ['answers with errors', { afterMs: 5, isError: true }],
    ['does not answer', { afterMs: Infinity }],
  ])(
    'one %s, and outlier detection cuts the lost requests from a tenth to almost none',
    (_, ill) => {
      const [plain, detected] = [fiveMinutes(ill), fiveMinutes(ill, true)];
      expect(plain.lost).toBeGreaterThan(2_700);
      expect(detected.lost).toBeLessThan(75);
      expect(detected.p99).toBeLessThanOrEqual(30);
    },
  );

  it('one answers slowly, and latency ejection takes it out of the 99th percentile', () => {
    const slow = { afterMs: 800 };
    // Each time it is back, it is found again after one interval.
    const often = { intervalMs: 5_000, latencyEjection: { requestVolume: 25 } };
    expect(fiveMinutes(slow).p99).toBe(800);
    expect(fiveMinutes(slow, often).p99).toBeLessThanOrEqual(30);
  });

  it('all answer with errors: nine are still asked', () => {
    const { asked } = simulateClient({
      instances: 10,
      requestsPerSecond: 100,
      seconds: 20,
      timeoutMs: 1_000,
      answer: () => ({ afterMs: 5, isError: true }),
      options: { outlierDetection: true },
    });
    expect([...asked.values()].filter((count) => count > 100)).toHaveLength(9);
  });
});

/** A detector with a clock that the test sets, and `count` instances `a:1`, `a:2`, … */
class Bench {
  now = 0;
  readonly instances;
  readonly #records = new InstanceRecords();
  readonly #detector: OutlierDetector;

  constructor(count: number, options: OutlierDetectionOptions = {}) {
    this.instances = Array.from({ length: count }, (_, at) =>
      instanceAt({ address: 'a', port: at + 1 }),
    );
    const resolved = parseOutlierDetection('outlierDetection', options);
    if (resolved === undefined) throw new Error('It is on.');
    this.#detector = new OutlierDetector(resolved, () => this.now);
    this.#detector.set(this.instances.map((instance) => this.#records.of(instance)));
  }

  begin(port: number): Measurement {
    return this.#detector.begin(this.#records.of(instanceAt({ address: 'a', port })));
  }

  /** Requests to one instance that begin now, and end at once. */
  ask(port: number, verdicts: string): void {
    for (const verdict of verdicts) {
      this.begin(port).end(verdict === '-' ? 'failure' : 'success');
    }
  }

  at(now: number): readonly number[] {
    this.now = now;
    this.#detector.compareIfDue();
    return this.instances
      .filter((instance) => now < (this.#records.of(instance).outlier?.ejectedUntil ?? 0))
      .map(({ port }) => port);
  }
}

describe('an instance', () => {
  it('is ejected by five failures in a row, each time for longer, up to the maximum', () => {
    const bench = new Bench(3, { maxEjectionTimeMs: 50_000 });
    bench.ask(1, '----+----');
    expect(bench.at(0)).toEqual([]);
    bench.ask(1, '-');
    expect(bench.at(29_999)).toEqual([1]);
    expect(bench.at(30_000)).toEqual([]);
    bench.ask(1, '-----');
    // Twice the base time would be 60 seconds.
    expect(bench.at(79_999)).toEqual([1]);
    expect(bench.at(80_000)).toEqual([]);
  });

  it('has one ejection forgiven for each interval without one', () => {
    const bench = new Bench(3);
    bench.ask(1, '-----');
    expect(bench.at(30_000)).toEqual([]);
    expect(bench.at(40_000)).toEqual([]);
    bench.ask(1, '-----');
    expect(bench.at(69_999)).toEqual([1]);
    expect(bench.at(70_000)).toEqual([]);
  });

  it('is not ejected again by requests that were running at its ejection', () => {
    const bench = new Bench(3);
    const late = Array.from({ length: 10 }, () => bench.begin(1));
    bench.ask(1, '-----');
    for (const measurement of late) measurement.end('failure');
    expect(bench.at(30_000)).toEqual([]);
    bench.ask(1, '-');
    expect(bench.at(30_001)).toEqual([]);
  });

  it('is ejected by its share of failures, if the service has five instances', () => {
    const mostly = '------+'.repeat(10);
    const options = { consecutive5xx: false } as const;
    const [four, five] = [new Bench(4, options), new Bench(5, options)];
    four.ask(1, mostly);
    five.ask(1, mostly);
    five.ask(2, '---+'.repeat(20));
    expect(four.at(10_000)).toEqual([]);
    expect(five.at(10_000)).toEqual([1]);
  });

  it('that is the only one is never ejected, and of two only one', () => {
    const [one, two] = [new Bench(1), new Bench(2)];
    one.ask(1, '-----');
    two.ask(1, '-----');
    two.ask(2, '-----');
    expect(one.at(1)).toEqual([]);
    expect(two.at(1)).toEqual([1]);
  });

  it('counts as slow if it never answers, although no caller times out', () => {
    const bench = new Bench(5);
    for (let port = 2; port <= 5; port += 1) bench.ask(port, '+'.repeat(50));
    for (let count = 0; count < 50; count += 1) bench.begin(1);
    expect(bench.at(10_000)).toEqual([1]);
  });

  it('is not slow if the others are as slow', () => {
    const bench = new Bench(5);
    const measurements = bench.instances.flatMap(({ port }) =>
      Array.from({ length: 50 }, () => bench.begin(port)),
    );
    bench.now = 3_000;
    for (const measurement of measurements) measurement.end('success');
    expect(bench.at(10_000)).toEqual([]);
  });
});
