/** Holds the input that waits in the kernel while a process is paused: datagrams, new streams and closed streams. */

import type { SimulatedStream, Datagram, ExchangeOutcome } from '../occurrence.ts';
import { ReceiveBuffer } from './receive-buffer.ts';

/** Maximum number of incoming streams that wait to be accepted. This is the default listen backlog of Node.js. */
export const backlogMax = 511;

interface EndedExchange {
  readonly exchange: number;
  readonly outcome: ExchangeOutcome;
}

interface TetherEnd {
  readonly tether: number;
  readonly hasParted: boolean;
  readonly isClean?: boolean;
}

export class KernelBuffer<Node> {
  readonly #datagrams: ReceiveBuffer<Datagram>;
  #connections: SimulatedStream<Node>[] = [];
  // The results of finished TCP requests. The array needs no limit, because the engine limits its open requests.
  #outcomes: EndedExchange[] = [];
  #timeouts: number[] = [];
  // The tethers that have closed. The engine's tether limit keeps this array small.
  #tetherEnds: TetherEnd[] = [];

  constructor(receiveBufferBytes: number) {
    this.#datagrams = new ReceiveBuffer(receiveBufferBytes);
  }

  /** The number of unread inputs: datagrams, incoming streams, and results of TCP requests. */
  get size(): number {
    return this.#datagrams.size + this.#connections.length + this.#outcomes.length;
  }

  /** The number of datagrams that were dropped because the buffer was full. */
  get dropped(): number {
    return this.#datagrams.dropped;
  }

  pushDatagram(datagram: Datagram): boolean {
    return this.#datagrams.push(datagram, datagram.size);
  }

  pushConnection(connection: SimulatedStream<Node>): boolean {
    if (this.#connections.length >= backlogMax) return false;
    this.#connections.push(connection);
    return true;
  }

  pushOutcome(exchange: number, outcome: ExchangeOutcome): void {
    this.#outcomes.push({ exchange, outcome });
  }

  /** Records that an exchange timed out while the process was paused. */
  pushTimeout(exchange: number): void {
    this.#timeouts.push(exchange);
  }

  pushTetherEnd(end: TetherEnd): void {
    this.#tetherEnds.push(end);
  }

  drainTetherEnds(): readonly TetherEnd[] {
    return this.#tetherEnds.splice(0);
  }

  drainDatagrams(): readonly Datagram[] {
    return this.#datagrams.drain();
  }

  drainConnections(): readonly SimulatedStream<Node>[] {
    return this.#connections.splice(0);
  }

  drainOutcomes(): readonly EndedExchange[] {
    return this.#outcomes.splice(0);
  }

  drainTimeouts(): readonly number[] {
    return this.#timeouts.splice(0);
  }

  /** Discards all waiting input, because the process has ended. */
  clear(): void {
    this.#datagrams.drain();
    this.#connections = [];
    this.#outcomes = [];
    this.#timeouts = [];
    this.#tetherEnds = [];
  }
}
