/** Follows one message on a connection until the other side reads it. */

import { cutShort, duration, lateMs, seconds } from '../line.ts';
import type { Line, Outcome } from '../line.ts';
import type { Run } from '../run.ts';

/** The messages from one server to a port of another, or back, over all their connections. */
export interface Route {
  readonly from: string;
  readonly to: string;
  /** The message that was sent last of those that have arrived. */
  newest?: Line;
}

/** One direction of one connection. */
export interface Way {
  readonly route: Route;
  /** When the client began to connect. */
  readonly openedAt: number;
  /** Whether the receiver has got an error of the connection, so that nothing more arrives. */
  isBroken: boolean;
}

/** What the steps within a machine and the rounding of times can add to a flight. */
const slackMs = 0.5;

export class Delivery {
  readonly line: Line;
  /** Why the message has never left its server. */
  failure: string | undefined;
  readonly #run: Run;
  readonly #way: Way;
  readonly #faultsBefore: number;
  #arrivedAt: number | undefined;
  #hasArrivalLine = false;

  constructor(run: Run, way: Way, line: Line) {
    this.line = line;
    this.#run = run;
    this.#way = way;
    this.#faultsBefore = run.faults;
  }

  get hasArrived(): boolean {
    return this.#arrivedAt !== undefined;
  }

  get isLate(): boolean {
    return this.#arrivedAt !== undefined && this.#arrivedAt - this.line.time >= lateMs;
  }

  /** The arrival gets a line of its own if the reader would otherwise assume the wrong order of events. */
  arrive(): void {
    if (this.hasArrived) return;
    this.#arrivedAt = this.#run.now;
    const { line } = this;
    const { route } = this.#way;
    const { newest } = route;
    const isOvertaken = newest !== undefined && newest.time > line.time;
    if (!isOvertaken) route.newest = line;
    if (isOvertaken && newest.text !== line.text && this.#isDelayedByFault()) {
      this.#addArrival(`arrives after the message of ${seconds(newest.time)}`, newest);
    } else if (this.isLate && this.#run.faults > this.#faultsBefore) {
      this.#addArrival('arrives only now');
    }
  }

  outcome(): Outcome {
    if (this.failure !== undefined) {
      const pattern = `never sent: ${this.failure}`;
      return { text: pattern, pattern: pattern.replaceAll(/\d+/g, ''), isUnusual: true };
    }
    if (this.#arrivedAt === undefined) {
      if (!this.#way.isBroken && this.#run.now - this.line.time < lateMs) return cutShort;
      return { text: 'never arrived', pattern: 'never arrived', isUnusual: true };
    }
    if (!this.isLate) return { text: '', pattern: '' };
    const text = `arrived ${duration(this.#arrivedAt - this.line.time)} later`;
    if (this.#hasArrivalLine) return { text, pattern: 'held up', isUnusual: true };
    return { text, pattern: 'late' };
  }

  /** Connections overtake each other on a healthy network too, above all while one of them waits for its handshake. */
  #isDelayedByFault(): boolean {
    const { now, faults, healthyFlightMsMax: flightMs } = this.#run;
    const leavesAt = Math.max(this.line.time, this.#way.openedAt + 2 * flightMs);
    return faults > 0 && now > leavesAt + flightMs + slackMs;
  }

  #addArrival(how: string, newer?: Line): void {
    const { line } = this;
    this.#hasArrivalLine = true;
    const text = `sent at ${seconds(line.time)}, ${how}`;
    const pattern = newer === undefined ? 'held up' : 'overtaken';
    this.#run.add({
      kind: 'message',
      server: this.#way.route.to,
      peer: `<- ${this.#way.route.from}`,
      connection: line.connection,
      text: line.text,
      outcome: () => ({ text, pattern, isUnusual: true }),
      related: newer === undefined ? [line] : [line, newer],
      isHidden: line.isHidden === true,
    });
  }
}
