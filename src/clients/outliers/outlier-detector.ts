/**
 * Finds outliers: instances that fail or are slow compared with the others. An outlier is ejected for some time, as in
 * Envoy and gRPC (proposal A50). No timer is used. Instead, the first request after each interval triggers the
 * comparison.
 */

import type { InstanceRecord } from '../balancing/instance-records.ts';
import type { ResolvedOutlierDetection } from './outlier-options.ts';
import { OutlierStats } from './outlier-stats.ts';
import { IndexedSet } from '../collections/indexed-set.ts';
import type { Indexed } from '../collections/indexed-set.ts';
import { isFailure } from '../balancing/measurement.ts';
import type { Measurement, AttemptResult } from '../balancing/measurement.ts';

interface Running extends Indexed {
  readonly host: OutlierStats;
  readonly startedAt: number;
  isTimed: boolean;
}

/** Detects outliers among the instances that one client uses for one host name. */
export class OutlierDetector {
  readonly #options: ResolvedOutlierDetection;
  readonly #now: () => number;
  readonly #running = new IndexedSet<Running>();
  #compareAt: number;
  /** The statistics of all candidates, including those that are ejected. */
  #hosts: readonly OutlierStats[] = [];

  constructor(options: ResolvedOutlierDetection, now: () => number) {
    this.#options = options;
    this.#now = now;
    this.#compareAt = now() + options.intervalMs;
  }

  set(records: readonly InstanceRecord[]): void {
    this.#hosts = records.map(statsOf);
  }

  /** Called before an instance is chosen. Looks for outliers once per interval. */
  compareIfDue(): void {
    const late = this.#now() - this.#compareAt;
    if (late < 0) return;
    const intervals = 1 + Math.floor(late / this.#options.intervalMs);
    this.#compareAt += intervals * this.#options.intervalMs;
    this.#countRunning();
    this.#ejectFailing();
    this.#ejectSlow();
    for (const host of this.#hosts) {
      host.successes = 0;
      host.failures = 0;
      host.latencies.clear();
      const quiet = Math.floor((this.#now() - host.ejectedUntil) / this.#options.intervalMs);
      // Decrease the ejection count by one for each full interval since the last ejection ended.
      if (quiet > 0) host.ejections = Math.max(0, host.ejections - Math.min(quiet, intervals));
    }
  }

  /** The maximum number of instances that are ejected at one time. */
  get #ejectedMax(): number {
    // Never eject a service's only instance. With two or more instances, allow at least one ejection.
    if (this.#hosts.length < 2) return 0;
    return Math.max(1, Math.floor((this.#hosts.length * this.#options.maxEjectionPercent) / 100));
  }

  /** Starts to measure a request. The time until a request is cancelled counts as a latency too. */
  begin(record: InstanceRecord): Measurement {
    const host = statsOf(record);
    const running = { host, startedAt: this.#now(), isTimed: false, position: -1 };
    this.#running.add(running);
    let isAnswered = false;
    const measurement: Measurement = {
      answered: () => {
        isAnswered = true;
        this.#time(running);
      },
      timedOut: () => measurement.end('unanswered'),
      end: (verdict) => {
        if (!this.#running.delete(running)) return;
        // Do not record the latency of a failure, because quick errors would make the instance look fast.
        if (!isFailure(verdict)) this.#time(running);
        // A caller may leave a good response before its end.
        this.#note(host, verdict === 'unknown' && isAnswered ? 'success' : verdict);
      },
    };
    return measurement;
  }

  #time(running: Running): void {
    if (running.isTimed) return;
    running.isTimed = true;
    running.host.latencies.add(this.#now() - running.startedAt);
  }

  #note(host: OutlierStats, verdict: AttemptResult): void {
    // Ignore results that arrive while the instance is ejected. Late failures must not cause a second ejection.
    if (verdict === 'unknown' || this.#isOut(host)) return;
    if (!isFailure(verdict)) {
      host.successes += 1;
      host.failuresInARow = 0;
      return;
    }
    host.failures += 1;
    host.failuresInARow += 1;
    const { consecutive5xx } = this.#options;
    if (consecutive5xx !== false && host.failuresInARow >= consecutive5xx) this.#eject(host);
  }

  #isOut({ ejectedUntil }: OutlierStats): boolean {
    return ejectedUntil > 0 && this.#now() < ejectedUntil;
  }

  /**
   * Records a latency for each request that has been in flight for half an interval or more. Otherwise an instance that
   * never answers would have no latency samples.
   */
  #countRunning(): void {
    const before = this.#now() - this.#options.intervalMs / 2;
    for (const running of this.#running) {
      if (running.startedAt <= before) this.#time(running);
    }
  }

  #ejectFailing(): void {
    const options = this.#options.failurePercentageEjection;
    if (options === false || this.#hosts.length < options.minimumHosts) return;
    for (const host of this.#hosts) {
      const isFailing = host.failures * 100 >= host.volume * options.threshold;
      if (host.volume >= options.requestVolume && isFailing) this.#eject(host);
    }
  }

  #ejectSlow(): void {
    const options = this.#options.latencyEjection;
    if (options === false) return;
    const measured = this.#hosts
      .filter(({ latencies }) => latencies.count >= options.requestVolume)
      .map((host) => ({ host, median: host.latencies.median }))
      // Start with the slowest instance, because the number of ejections is limited.
      .toSorted((a, b) => b.median - a.median);
    if (measured.length < options.minimumHosts) return;
    const typical = measured[Math.floor(measured.length / 2)]?.median ?? 0;
    const limit = Math.max(typical * options.factor, typical + options.minimumMs);
    for (const { host, median } of measured) {
      if (median >= limit) this.#eject(host);
    }
  }

  #eject(host: OutlierStats): void {
    const ejected = this.#hosts.filter((one) => this.#isOut(one));
    if (this.#isOut(host) || ejected.length >= this.#ejectedMax) return;
    const { baseEjectionTimeMs, maxEjectionTimeMs } = this.#options;
    host.ejections += 1;
    host.failuresInARow = 0;
    const time = Math.min(baseEjectionTimeMs * host.ejections, maxEjectionTimeMs);
    host.ejectedUntil = this.#now() + time;
  }
}

function statsOf(record: InstanceRecord): OutlierStats {
  return (record.outlier ??= new OutlierStats());
}
