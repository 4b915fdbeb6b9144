/** The keep-alive probes of one end of a connection. The kernels exchange them, so a pause stops none. */

export interface KeepAliveTimes {
  /** The silence before the first probe. */
  readonly idleMs: number;
  readonly intervalMs: number;
  /** How many probes without an answer end the connection. */
  readonly count: number;
}

/** What a probe meets. `skipped` means that none is sent, because the retransmission of data decides. */
export type ProbeOutcome = 'answered' | 'lost' | 'reset' | 'skipped';

interface Clock {
  now(): number;
  plan(afterMs: number, run: () => void): void;
}

interface ProbedEnd {
  probe(): ProbeOutcome;
  fail(failure: 'ETIMEDOUT' | 'ECONNRESET'): void;
}

export class KeepAlive {
  readonly #clock: Clock;
  readonly #end: ProbedEnd;
  #times: KeepAliveTimes | undefined;
  #receivedAt = 0;
  #lost = 0;

  constructor(clock: Clock, end: ProbedEnd) {
    this.#clock = clock;
    this.#end = end;
  }

  /** `undefined` turns the probes off. */
  set(times: KeepAliveTimes | undefined): void {
    // An HTTP agent repeats its setting after each request.
    if (times && this.#times && isSame(times, this.#times)) return;
    this.#times = times;
    this.received();
    if (times !== undefined) this.#wait(times, times.idleMs);
  }

  received(): void {
    this.#receivedAt = this.#clock.now();
    this.#lost = 0;
  }

  #wait(times: KeepAliveTimes, ms: number): void {
    const receivedAt = this.#receivedAt;
    this.#clock.plan(ms, () => {
      if (times !== this.#times) return;
      if (receivedAt === this.#receivedAt) this.#probe(times);
      else this.#wait(times, Math.max(0, this.#receivedAt + times.idleMs - this.#clock.now()));
    });
  }

  #probe(times: KeepAliveTimes): void {
    if (this.#lost === times.count) return this.#end.fail('ETIMEDOUT');
    const outcome = this.#end.probe();
    if (outcome === 'reset') return this.#end.fail('ECONNRESET');
    this.#lost = outcome === 'lost' ? this.#lost + 1 : 0;
    this.#wait(times, outcome === 'lost' ? times.intervalMs : times.idleMs);
  }
}

function isSame(a: KeepAliveTimes, b: KeepAliveTimes): boolean {
  return a.idleMs === b.idleMs && a.intervalMs === b.intervalMs && a.count === b.count;
}
