/**
 * Creates health checks, and holds what they share: concurrency limits, calls to the main thread, and the monitor of
 * the main thread's event loop.
 */

import { checkRetryMs } from '../machines/check-machine.ts';
import type { CheckOutcome } from '../machines/check-machine.ts';
import { isFrom } from '../model/checks/check-kinds.ts';
import { randomInteger } from '../utils/random.ts';
import type { Random } from '../utils/random.ts';
import type { CheckStatus } from '../model/services/service.ts';
import { timerDelay } from '../utils/timer.ts';
import { restrictionTo } from './authorities.ts';
import type { Restriction } from './authorities.ts';
import type { CheckSpec, CheckStart } from './check-spec.ts';
import { Closer } from './closer.ts';
import { runEventLoopProbe } from './event-loop-probe.ts';
import { BeatWatch } from './main-beat.ts';
import { MainRuns } from './main-runs.ts';
import { needsMainThread } from './idle-timeout.ts';
import type { RunProbe } from './probe.ts';
import type { CheckRun, CheckRunResult } from './registrar-protocol.ts';
import { RunningCheck } from './running-check.ts';
import type { RunningCheckOptions, TimerFunctions } from './running-check.ts';
import { checksRunningMax, checkSemaphore } from './semaphore.ts';
import type { Semaphore } from '../system/tasks/semaphore.ts';

/**
 * Maximum number of quick retries for a check that has never passed. A quick retry does not wait for the check's
 * interval. A check that keeps failing reaches this limit after about two minutes.
 */
export const checkStartRunsMax = 480;

/**
 * Maximum number of quick retries per second, for all checks together. A check gets quick retries until it passes for
 * the first time. This limit prevents the retries from overloading the gossip thread.
 */
export const checkRetriesPerSecondMax = 100;

/** Minimum time between two reports that checks wait for file descriptors. */
const shortageReportMs = 10_000;

export interface CheckHostOptions {
  /** Asks the main thread to run a user's check function. The result arrives at {@link CheckHost.answered}. */
  readonly runCheck: (run: CheckRun) => void;
  readonly runProbe: RunProbe;
  readonly isInThread: boolean;
  readonly now: () => number;
  readonly monotonicNs: () => bigint;
  readonly random: Random;
  readonly clock: TimerFunctions;
  /** The number of files that the process may open. */
  readonly descriptorsMax: number;
  /** Called from time to time while checks wait for file descriptors. */
  readonly lacksDescriptors: () => void;
}

/** What a check needs from its service instance: the instance's id, the check's initial state, and callbacks. */
export interface CheckContext {
  readonly id: string;
  readonly port: number;
  readonly resumed: CheckStatus | undefined;
  readonly start: CheckStart | undefined;
  readonly answeredAt: number | undefined;
  readonly isBlocked: () => boolean;
  readonly changed: (check: RunningCheck) => void;
  readonly judged: (check: string, outcome: CheckOutcome) => void;
  readonly expired: (check: string, criticalForMs: number) => void;
}

interface Runner {
  readonly run: RunningCheckOptions['run'];
  readonly slots?: Semaphore;
  readonly descriptors?: Semaphore;
  readonly stopped?: () => void;
}

export class CheckHost {
  readonly #options: CheckHostOptions;
  readonly #slots = checkSemaphore(checksRunningMax);
  readonly #scriptSlots = checkSemaphore(checksRunningMax);
  /** The concurrency limit for checks on the main thread. A separate limit keeps them from delaying other checks. */
  readonly #mainSlots = checkSemaphore(checksRunningMax);
  readonly #sockets: Semaphore;
  readonly #closer: Closer;
  readonly #pipes: Semaphore;
  readonly #mainRuns: MainRuns;
  readonly #beat: BeatWatch;
  #restriction: Restriction | undefined;
  /** The earliest time for the next retry of any check that has never passed. Such retries share one rate limit. */
  #retryAt = Number.NEGATIVE_INFINITY;
  #shortageReportedAt = Number.NEGATIVE_INFINITY;

  constructor(options: CheckHostOptions) {
    this.#options = options;
    // Checks that hang may use half of the descriptors: a quarter for sockets, and a quarter for two pipes per script.
    const share = (parts: number): Semaphore =>
      checkSemaphore(Math.ceil(options.descriptorsMax / parts), () => this.#reportShortage());
    this.#sockets = share(4);
    this.#closer = new Closer(Math.ceil(options.descriptorsMax / 8));
    this.#pipes = share(8);
    this.#mainRuns = new MainRuns(options.runCheck);
    this.#beat = new BeatWatch(options.monotonicNs);
  }

  watchMain(beat: SharedArrayBuffer, intervalMs: number): void {
    this.#beat.watch(beat, intervalMs);
  }

  /** Takes the authorities that the main thread trusts. Only another thread has different ones. */
  trust(authorities: readonly string[]): void {
    if (this.#options.isInThread) this.#restriction = restrictionTo(authorities);
  }

  answered(result: CheckRunResult): void {
    this.#mainRuns.answered(result);
  }

  /** Creates a check without starting it. */
  create(spec: CheckSpec, context: CheckContext): RunningCheck {
    const { id, port, resumed, start, answeredAt, changed, judged, expired } = context;
    const { now, clock, random } = this.#options;
    const { run, slots, descriptors, stopped } = this.#runner(id, spec);
    // A check that deregisters a hung server must not wait for it.
    const mayWait = spec.deregisterCriticalAfterMs === undefined;
    const workload = () => ({
      ...this.#beat.workload(),
      isBlocked: mayWait && context.isBlocked(),
    });
    return new RunningCheck({
      spec,
      resumed,
      start,
      answeredAt,
      // Script checks get no quick retries, because each run starts a process and may have side effects.
      startRuns: isFrom(spec.probe, 'process') ? 0 : checkStartRunsMax,
      retryMs: () => this.#retryMs(spec),
      run,
      workload: needsMainThread(spec.probe, port) ? workload : undefined,
      slots,
      descriptors,
      seed: randomInteger(random, 2 ** 32),
      clock,
      now,
      changed,
      judged: (outcome) => judged(spec.name, outcome),
      expired: (criticalForMs) => expired(spec.name, criticalForMs),
      stopped: () => stopped?.(),
    });
  }

  /** Returns the delay before retrying a check that has never passed. All such retries share one rate limit. */
  #retryMs({ intervalMs }: CheckSpec): number {
    const now = this.#options.now();
    const delayMs = Math.max(checkRetryMs, this.#retryAt - now);
    if (delayMs < intervalMs) this.#retryAt = now + delayMs + 1_000 / checkRetriesPerSecondMax;
    return delayMs;
  }

  #reportShortage(): void {
    const now = this.#options.now();
    if (now - this.#shortageReportedAt < shortageReportMs) return;
    this.#shortageReportedAt = now;
    this.#options.lacksDescriptors();
  }

  #runner(id: string, { name, probe, timeoutMs }: CheckSpec): Runner {
    const { runProbe, isInThread } = this.#options;
    if (isFrom(probe, 'process')) {
      const limits = { slots: this.#scriptSlots, descriptors: this.#pipes };
      return { run: (signal, aborted) => runProbe(probe, signal, undefined, aborted), ...limits };
    }
    if (isFrom(probe, 'network')) {
      const here: Runner['run'] = (signal) => runProbe(probe, signal, this.#closer);
      // A preload or the program may have given the main thread a certificate or a resolver that this thread lacks.
      const hereOrOnMain: Runner['run'] = async (signal) => {
        const restricted = this.#restriction?.applyTo(probe) ?? probe;
        const outcome = await runProbe(restricted, signal, this.#closer);
        if (outcome.isTargetUnknown !== true) return outcome;
        return this.#mainRuns.run(
          { id, check: name, timeoutMs: timerDelay(timeoutMs), probe },
          signal,
        );
      };
      const run = isInThread ? hereOrOnMain : here;
      return { run, slots: this.#slots, descriptors: this.#sockets };
    }
    if (isFrom(probe, 'main')) {
      return {
        run: (signal) => this.#mainRuns.run({ id, check: name, timeoutMs }, signal),
        slots: this.#mainSlots,
      };
    }
    if (isFrom(probe, 'report')) return { run: () => Promise.reject(new Error('it never runs')) };
    const beat = this.#beat.reader();
    return {
      run: () => Promise.resolve(runEventLoopProbe(probe, beat)),
      stopped: () => beat.close(),
    };
  }
}
