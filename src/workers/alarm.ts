/**
 * One timer for all deadlines of a node. It prevents false timeouts after the process was paused.
 *
 * Node.js runs expired timers before it reads sockets, so an answer that arrived in time may still be unread. The alarm
 * therefore waits for an event loop tick that reads no network data, and only then checks the deadlines
 * (docs/internals/adr/0004-drain-before-judge.md).
 */

import { inNextTurn } from '../system/tasks/next-turn.ts';

/** Maximum number of event loop ticks that the alarm spends waiting for the sockets to be drained. */
export const drainTicksMax = 256;

/**
 * Maximum time between two firings of the timer. Regular firings detect pauses of the process: a pause makes the timer
 * late. The measured pause can be up to `heartbeatMs` shorter than the real pause.
 *
 * The value equals the probe interval of the `lan` profile, so an idle node needs no extra wake-ups.
 */
export const heartbeatMs = 1_000;

/** The threshold for detecting a process pause, in ms. A timer delay above this value counts as a pause. */
export const pauseThresholdMs = 200;

export interface AlarmOptions {
  /** Returns the time in milliseconds. The time must never go backwards. */
  now(): number;
  /** Returns the number of network events so far, such as received packets and stream chunks. */
  reads(): number;
  /** Returns the earliest deadline that might be the timeout for an answer. */
  timeoutAt(): number;
  /** Handles all due deadlines, and returns the next deadline. `pausedMs` is how long the process was paused, or 0. */
  judge(pausedMs: number): number;
}

/** A timer for a node's next deadline. Call {@link Alarm.set} at the start, and whenever the deadline changes. */
export class Alarm {
  readonly #options: AlarmOptions;
  #timer: NodeJS.Timeout | undefined;
  #wakeAt = Infinity;
  #deadline = Infinity;
  #isDraining = false;
  #isStopped = false;
  #isReferenced = true;
  #pausedMsMax = 0;
  /** How long the process was paused during the last `judge` call. The next `judge` call reports this pause. */
  #unreportedPauseMs = 0;

  constructor(options: AlarmOptions) {
    this.#options = options;
  }

  /** The longest time for which the timer or an event loop tick was delayed, in ms. */
  get pausedMsMax(): number {
    return this.#pausedMsMax;
  }

  /**
   * Sets the next deadline. The timer fires at the deadline or after `heartbeatMs`, whichever comes first. A running
   * timer is restarted only if it would fire too late.
   */
  set(deadline: number): void {
    if (this.#isStopped || this.#isDraining) return;
    this.#deadline = deadline;
    if (this.#timer !== undefined && deadline >= this.#wakeAt) return;
    const now = this.#options.now();
    // Treat a past deadline as due now. Otherwise the timer would seem late, and the alarm would report a false pause.
    const wakeAt = Math.max(now, Math.min(deadline, now + heartbeatMs));
    if (this.#timer !== undefined && wakeAt >= this.#wakeAt) return;
    this.#wake(now, wakeAt);
  }

  #wake(now: number, wakeAt: number): void {
    clearTimeout(this.#timer);
    this.#wakeAt = wakeAt;
    this.#timer = setTimeout(this.#goOff, Math.ceil(wakeAt - now));
    if (!this.#isReferenced) this.#timer.unref();
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  ref(): void {
    this.#isReferenced = true;
    this.#timer?.ref();
  }

  unref(): void {
    this.#isReferenced = false;
    this.#timer?.unref();
  }

  readonly #goOff = (): void => {
    this.#timer = undefined;
    const now = this.#options.now();
    const pausedMs = Math.max(this.#pauseSince(this.#wakeAt, now), this.#unreportedPauseMs);
    if (pausedMs === 0 && now < this.#deadline) {
      // No deadline is due and the process was not paused, so only restart the timer.
      this.#wake(now, Math.min(this.#deadline, now + heartbeatMs));
      return;
    }
    this.#isDraining = true;
    this.#unreportedPauseMs = 0;
    // Only timeouts need the sockets to be drained. The margin covers the time until `judge` reads the clock.
    if (pausedMs === 0 && now + pauseThresholdMs < this.#options.timeoutAt()) this.#judge(0, now);
    else this.#drain(pausedMs, 1);
  };

  /** Returns the delay since `expectedAt`, or 0 if the delay is too short to count as a pause. */
  #pauseSince(expectedAt: number, now = this.#options.now()): number {
    const lateMs = Math.max(0, now - expectedAt);
    this.#pausedMsMax = Math.max(this.#pausedMsMax, lateMs);
    return lateMs > pauseThresholdMs ? lateMs : 0;
  }

  #drain(pausedMs: number, tick: number): void {
    const readsBefore = this.#options.reads();
    const tickAt = this.#options.now();
    // The `setImmediate` callback runs after the event loop has read the sockets in this tick.
    inNextTurn(() => {
      if (this.#isStopped) return;
      // If the process was paused during this tick, run one more tick to read the data that arrived meanwhile.
      const tickPauseMs = this.#pauseSince(tickAt);
      const longestMs = Math.max(pausedMs, tickPauseMs);
      const isDry = tickPauseMs === 0 && this.#options.reads() === readsBefore;
      if (!isDry && tick < drainTicksMax) this.#drain(longestMs, tick + 1);
      else this.#judge(longestMs, this.#options.now());
    });
  }

  #judge(pausedMs: number, judgedAt: number): void {
    const deadline = this.#options.judge(pausedMs);
    this.#unreportedPauseMs = this.#pauseSince(judgedAt);
    this.#isDraining = false;
    this.set(deadline);
  }
}
