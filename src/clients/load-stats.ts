/** What the load-aware strategy keeps in the record of an instance. */

/** The number of results over which a rate is averaged. */
const rateResults = 100;

/** How far one latency moves the estimate of the median, and how far at most, as natural logarithms. */
const medianStep = 0.03;
const medianStepMax = 0.5;

/** The least estimate of a median. The estimate changes by factors, so it could never leave 0. */
const medianMsMin = 0.1;

/** A request that was sent this share of a wait later, and was answered first, has overtaken the one that waits. */
const overtakingShare = 0.1;
/** In a standing queue, the two requests before have waited at least this share of the time. */
const standingShare = 0.75;

/** An instance may hang if it has been silent for this multiple of its latest latency. */
const silenceFactor = 3;

/** No fault counts as rarer than this. */
export const chanceMin = 0.01;

/**
 * The evidence of one fault. The test compares a normal instance with one that is halfway between normal and always
 * faulty. For the same reason, a request without the fault takes back ln 2.
 */
export function evidenceOf(chance: number): number {
  return Math.log((1 + chance) / (2 * chance));
}

/** What can be wrong with a request: its response is late, or it fails. */
export type Fault = 'slow' | 'failing';

/** Counts how often the requests to an instance have one kind of fault. */
export class FaultRate {
  rate = 0;
  results = 0;
  inARow = 0;
  /** The evidence that the instance has this fault more often than the others, as a log-likelihood ratio. */
  evidence = 0;

  /** The chance that the next request has the fault. A run of faults shows a sudden change before the rate does. */
  get chance(): number {
    return Math.max(this.rate, this.inARow / (this.inARow + 1));
  }

  add(isFault: boolean): void {
    this.results += 1;
    this.rate += (Number(isFault) - this.rate) / Math.min(this.results, rateResults);
    this.inARow = isFault ? this.inARow + 1 : 0;
  }
}

/** Tells a queue at an instance from slow routes: in a queue, all requests wait, and none overtakes another. */
export class Waits {
  /** How long the latest request may have been in a queue: its whole wait, or 0 if it was overtaken. */
  queuedMs = 0;
  isStanding = false;
  givenUpInARow = 0;
  #queuedBeforeMs = 0;
  /** When the newest of the answered requests was sent. */
  #newestSentAt = -Infinity;

  add(ms: number, isGivenUp: boolean, now: number): void {
    const sentAt = now - ms;
    const queuedMs = this.#newestSentAt > sentAt + overtakingShare * ms ? 0 : ms;
    this.isStanding = Math.min(queuedMs, this.queuedMs, this.#queuedBeforeMs) > standingShare * ms;
    this.#queuedBeforeMs = this.queuedMs;
    this.queuedMs = queuedMs;
    this.givenUpInARow = isGivenUp ? this.givenUpInARow + 1 : 0;
    if (!isGivenUp) this.#newestSentAt = Math.max(this.#newestSentAt, sentAt);
  }
}

/** One period in which a client avoids an instance. It ends with a probe: a single request that tests the instance. */
export interface Avoidance {
  readonly fault: Fault;
  /** The next probe waits for this time, and until the service has had this many calls. */
  dueAt: number;
  dueCalls: number;
  /** The evidence from this period's probes. */
  evidence: number;
  /** How the peers did while the instance still took turns. */
  readonly before: { readonly medianMs: number; readonly failureRate: number };
}

/** A time in which an instance is not avoided, because the others could not carry its load. */
export interface Need {
  readonly until: number;
  /** The need ends early if the instance's median latency grows beyond this. It cannot carry the load either. */
  readonly medianMsMax: number;
}

export class LoadStats {
  readonly slow = new FaultRate();
  readonly failing = new FaultRate();
  readonly waits = new Waits();
  /** The number of requests whose response has not begun. */
  unanswered = 0;
  /** An estimate of the median latency; 0 before the first response. */
  medianMs = 0;
  latestMs = 0;
  answeredAt = -Infinity;
  /** Whether the instance has turned a request down since its latest answer. */
  hasShed = false;
  avoidance: Avoidance | undefined;
  /** How many periods of avoidance came shortly before the latest one. */
  repeats = 0;
  returnedAt = -Infinity;
  need: Need | undefined;
  /** How many latencies in a row were above the estimate, or below it if negative. */
  #run = 0;

  /** Whether the instance still answers its requests, however slowly. */
  isAnswering(now: number): boolean {
    if (this.latestMs === Infinity || this.failing.inARow > 0) return false;
    return this.unanswered === 0 || now - this.answeredAt < silenceFactor * this.latestMs;
  }

  /** Moves the estimate one step towards the latency. Unlike a mean, it is not thrown off by a long poll. */
  addLatency(ms: number, now: number): void {
    this.answeredAt = now;
    this.latestMs = ms;
    const sign = ms > this.medianMs ? 1 : -1;
    this.#run = this.#run * sign > 0 ? this.#run + sign : sign;
    const step = Math.min(Math.abs(this.#run) * medianStep, medianStepMax);
    const moved = this.medianMs === 0 ? ms : this.medianMs * Math.exp(sign * step);
    this.medianMs = Math.max(medianMsMin, moved);
  }
}
