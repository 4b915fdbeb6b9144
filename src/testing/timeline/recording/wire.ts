/** Writes the lines of one connection, and counts its messages. */

import type { Line, Outcome } from '../line.ts';
import type { Run } from '../run.ts';
import { Delivery } from './delivery.ts';
import type { Way } from './delivery.ts';
import { HttpCall } from './http-call.ts';
import type { HttpHead } from './http-reader.ts';

/** The client has opened the connection. */
export type Side = 'client' | 'acceptor';

export interface Endpoints {
  readonly client: string;
  readonly acceptor: string;
  readonly port: number;
}

/** What one write has put on a timeline. */
export interface Sent {
  readonly delivery?: Delivery;
  /** Called when the other side reads that write. */
  readonly arrive: () => void;
}

interface WireParts {
  readonly run: Run;
  readonly endpoints: Endpoints;
  /** By the side that sends. */
  readonly ways: Readonly<Record<Side, Way>>;
  readonly nextNumber: () => number;
}

export class Wire {
  readonly #parts: WireParts;
  #number: number | undefined;

  constructor(parts: WireParts) {
    this.#parts = parts;
  }

  /** A connection gets its number when a line first needs it. */
  get number(): number {
    this.#number ??= this.#parts.nextNumber();
    return this.#number;
  }

  get isBetweenServers(): boolean {
    const { client, acceptor } = this.#parts.endpoints;
    return client !== acceptor;
  }

  /** Called when nothing more that `sender` has sent can arrive. */
  break(sender: Side): void {
    this.#parts.ways[sender].isBroken = true;
  }

  addAttempt(outcome: () => Outcome): Line {
    const { run, endpoints } = this.#parts;
    const peer = `-> ${this.#otherOf('client')}`;
    return run.add({
      kind: 'connect',
      server: endpoints.client,
      peer,
      text: '(connects)',
      outcome,
    });
  }

  /** Adds a line for something that a side has learned. */
  addNotice(side: Side, text: string): void {
    const { run, endpoints } = this.#parts;
    run.add({
      kind: 'message',
      server: endpoints[side],
      peer: `<- ${this.#otherOf(side)}`,
      connection: this.number,
      text,
      outcome: () => ({ text: '', pattern: '', isUnusual: true }),
    });
  }

  /** Adds a line for something that a side sends, without counting it. */
  addDelivery(side: Side, text: string): Delivery {
    const { run, endpoints, ways } = this.#parts;
    const line = run.add({
      kind: 'message',
      server: endpoints[side],
      peer: `-> ${this.#otherOf(side)}`,
      connection: this.number,
      text,
      outcome: (): Outcome => delivery.outcome(),
    });
    const delivery = new Delivery(run, ways[side], line);
    return delivery;
  }

  addMessage(side: Side, text: string): Sent {
    const delivery = this.addDelivery(side, text);
    this.#countSent('messages');
    const arrive = (): void => {
      this.#arrive(delivery);
      if (this.isBetweenServers) this.#parts.run.totals.messagesArrived += 1;
    };
    return { delivery, arrive };
  }

  addCall(head: HttpHead): { readonly call: HttpCall; readonly sent: Sent } {
    const { run, ways } = this.#parts;
    const call = new HttpCall(run, ways.client, `-> ${this.#otherOf('client')}`, head);
    if (head.isOwnCheck) run.omit('check');
    else this.#countSent('calls');
    return { call, sent: { delivery: call.request, arrive: () => this.#arrive(call.request) } };
  }

  #countSent(what: 'calls' | 'messages'): void {
    this.#parts.run.totals[this.isBetweenServers ? what : 'toItself'] += 1;
  }

  #arrive(delivery: Delivery): void {
    delivery.arrive();
    if (delivery.isLate && this.isBetweenServers) this.#parts.run.totals.late += 1;
  }

  #otherOf(side: Side): string {
    const { client, acceptor, port } = this.#parts.endpoints;
    return side === 'client' ? `${acceptor}:${port}` : client;
  }
}
