/**
 * Finds outliers: instances that fail or are slow compared with the others. An outlier is ejected for some time, as in
 * Envoy and gRPC (proposal A50). No timer is used. Instead, the first request after each interval triggers the
 * comparison.
 */

import type { ServiceInstance } from '../registry/api.ts';
import { addressOf } from './address-of.ts';
import { Latencies } from './latencies.ts';
import type { ResolvedOutlierDetection } from './outlier-options.ts';
import { Roster } from './roster.ts';
import type { Listed } from './roster.ts';

/**
 * The result of a request. `unknown` means that the client cancelled the request. That counts as neither a success nor
 * a failure, but the elapsed time is still recorded as a latency.
 */
export type TrialResult = 'success' | 'failure' | 'unknown';

/** Measures one request to an instance, for outlier detection. */
export interface Trial {
  /** Records the latency when the response begins. The request may still fail afterwards. */
  answered(): void;
  /** Records the result. Only the first call has an effect. */
  end(verdict: TrialResult): void;
}

interface Running extends Listed {
  readonly host: Host;
  readonly startedAt: number;
  isTimed: boolean;
}

/** The statistics of one address. `successes`, `failures` and `latencies` cover the current interval. */
class Host {
  successes = 0;
  failures = 0;
  readonly latencies = new Latencies();
  failuresInARow = 0;
  ejectedUntil = 0;
  /** The number of times that the instance was ejected. Each interval without an ejection subtracts one. */
  ejections = 0;

  get volume(): number {
    return this.successes + this.failures;
  }
}

/** Detects outliers among the instances that one client uses for one host name. */
export class OutlierDetector {
  readonly #options: ResolvedOutlierDetection;
  readonly #now: () => number;
  readonly #hosts = new Map<string, Host>();
  readonly #running = new Roster<Running>();
  #compareAt: number;
  /** Whether an ejected instance might exist. If the value is `false`, `isEjected` skips its map lookup. */
  #hasEjections = false;
  /** The number of service instances, including those that are ejected. */
  #instances = 0;

  constructor(options: ResolvedOutlierDetection, now: () => number) {
    this.#options = options;
    this.#now = now;
    this.#compareAt = now() + options.intervalMs;
  }

  /** Called before an instance is chosen. Records the number of instances, and looks for outliers once per interval. */
  observe(instances: readonly ServiceInstance[]): void {
    this.#instances = instances.length;
    const late = this.#now() - this.#compareAt;
    if (late < 0) return;
    const intervals = 1 + Math.floor(late / this.#options.intervalMs);
    this.#compareAt += intervals * this.#options.intervalMs;
    this.#hasEjections = this.#countEjected() > 0;
    this.#forgetOthers(new Set(instances.map(addressOf)));
    this.#countRunning();
    this.#ejectFailing();
    this.#ejectSlow();
    for (const host of this.#hosts.values()) {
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
    if (this.#instances < 2) return 0;
    return Math.max(1, Math.floor((this.#instances * this.#options.maxEjectionPercent) / 100));
  }

  isEjected(address: string): boolean {
    const host = this.#hasEjections ? this.#hosts.get(address) : undefined;
    return host !== undefined && this.#isOut(host);
  }

  /** Starts to measure a request that is sent to the instance at `address`. */
  begin(address: string): Trial {
    const known = this.#hosts.get(address);
    const host = known ?? new Host();
    if (known === undefined) this.#hosts.set(address, host);
    const running = { host, startedAt: this.#now(), isTimed: false, position: -1 };
    this.#running.add(running);
    return {
      answered: () => {
        this.#time(running);
      },
      end: (verdict) => {
        if (!this.#running.delete(running)) return;
        // Do not record the latency of a failure, because quick errors would make the instance look fast.
        if (verdict !== 'failure') this.#time(running);
        this.#note(host, verdict);
      },
    };
  }

  #time(running: Running): void {
    if (running.isTimed) return;
    running.isTimed = true;
    running.host.latencies.add(this.#now() - running.startedAt);
  }

  #note(host: Host, verdict: TrialResult): void {
    // Ignore results that arrive while the instance is ejected. Late failures must not cause a second ejection.
    if (verdict === 'unknown' || this.#isOut(host)) return;
    if (verdict === 'success') {
      host.successes += 1;
      host.failuresInARow = 0;
      return;
    }
    host.failures += 1;
    host.failuresInARow += 1;
    const { consecutive5xx } = this.#options;
    if (consecutive5xx !== false && host.failuresInARow >= consecutive5xx) this.#eject(host);
  }

  #isOut({ ejectedUntil }: Host): boolean {
    return ejectedUntil > 0 && this.#now() < ejectedUntil;
  }

  #forgetOthers(present: ReadonlySet<string>): void {
    for (const [address, host] of this.#hosts) {
      if (!present.has(address) && !this.#isOut(host)) this.#hosts.delete(address);
    }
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
    if (options === false || this.#instances < options.minimumHosts) return;
    for (const host of this.#hosts.values()) {
      const isFailing = host.failures * 100 >= host.volume * options.threshold;
      if (host.volume >= options.requestVolume && isFailing) this.#eject(host);
    }
  }

  #ejectSlow(): void {
    const options = this.#options.latencyEjection;
    if (options === false) return;
    const measured = [...this.#hosts.values()]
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

  #eject(host: Host): void {
    if (this.#isOut(host) || this.#countEjected() >= this.#ejectedMax) return;
    const { baseEjectionTimeMs, maxEjectionTimeMs } = this.#options;
    this.#hasEjections = true;
    host.ejections += 1;
    host.failuresInARow = 0;
    const time = Math.min(baseEjectionTimeMs * host.ejections, maxEjectionTimeMs);
    host.ejectedUntil = this.#now() + time;
  }

  #countEjected(): number {
    return [...this.#hosts.values()].filter((host) => this.#isOut(host)).length;
  }
}
