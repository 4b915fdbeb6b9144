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

export class Delivery {
  readonly line: Line;
  /** Why the message has never left its server. */
  failure: string | undefined;
  readonly #run: Run;
  readonly #route: Route;
  readonly #faultsBefore: number;
  #arrivedAt: number | undefined;
  #hasArrivalLine = false;

  constructor(run: Run, route: Route, line: Line) {
    this.line = line;
    this.#run = run;
    this.#route = route;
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
    const { newest } = this.#route;
    const isOvertaken = newest !== undefined && newest.time > line.time;
    if (!isOvertaken) this.#route.newest = line;
    if (isOvertaken && newest.text !== line.text) {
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
      if (this.#run.now - this.line.time < lateMs) return cutShort;
      return { text: 'never arrived', pattern: 'never arrived', isUnusual: true };
    }
    if (!this.isLate) return { text: '', pattern: '' };
    const text = `arrived ${duration(this.#arrivedAt - this.line.time)} later`;
    if (this.#hasArrivalLine) return { text, pattern: 'held up', isUnusual: true };
    return { text, pattern: 'late' };
  }

  #addArrival(how: string, newer?: Line): void {
    const { line } = this;
    this.#hasArrivalLine = true;
    const text = `sent at ${seconds(line.time)}, ${how}`;
    const pattern = newer === undefined ? 'held up' : 'overtaken';
    this.#run.add({
      kind: 'message',
      server: this.#route.to,
      peer: `<- ${this.#route.from}`,
      connection: line.connection,
      text: line.text,
      outcome: () => ({ text, pattern, isUnusual: true }),
      related: newer === undefined ? [line] : [line, newer],
      isHidden: line.isHidden === true,
    });
  }
}
