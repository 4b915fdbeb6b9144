/** Runs the outgoing TCP exchanges of this node. An exchange connects, sends a request, and reads at most one reply. */

import type { DropReason } from '../../core/codec.ts';
import type { ExchangeFailure, Input } from '../../core/input.ts';
import { joinConcurrencyMax } from '../../core/joining/join-pace.ts';
import type { Output } from '../../core/output.ts';
import { formatAddress } from '../../model/addresses/address.ts';
import type { Address } from '../../model/addresses/address.ts';
import { holdsTether } from '../../model/messages/message.ts';
import type { StreamMessage } from '../../model/messages/message.ts';
import type { Security } from '../../wire/security.ts';
import { StreamReader } from '../../wire/stream.ts';
import type { StreamRead } from '../../wire/stream.ts';
import type { DriverTally } from '../driver-tally.ts';
import { sealed } from './sealed.ts';
import { closeNotice } from './tether-keeper.ts';
import type { TetherKeeper } from './tether-keeper.ts';
import type { Connection, ConnectionFailure, ConnectionListener, Transport } from './transport.ts';

/**
 * Maximum number of concurrent outgoing TCP exchanges. Further exchanges fail with `overload`. Joins are counted
 * separately, so that joins to unresponsive seed nodes cannot delay probes.
 */
export const exchangesMax = 128;

type ExchangeOutput = Extract<Output, { kind: 'exchange' }>;

export interface DiallerOptions {
  readonly transport: Transport;
  readonly security: Security;
  readonly compressedBytesMin: number;
  /**
   * Passes the outcome of a TCP exchange to the engine, or queues it if the engine is busy with another input. Do not
   * keep the reply's `message` after this call returns, because its memory is reused.
   */
  report(outcome: Extract<Input, { kind: 'exchange-replied' | 'exchange-failed' }>): void;
  /** The driver's clock, in milliseconds. */
  now(): number;
  readonly tally: DriverTally;
  readonly tethers: TetherKeeper;
  /** Wraps a listener, so that an error in the listener is reported as an engine crash. */
  guarded(listener: ConnectionListener): ConnectionListener;
  countDrop(reason: DropReason, from?: Address): void;
}

export class Dialler {
  readonly #options: DiallerOptions;
  readonly #exchanges = new Map<number, Exchange>();
  #joins = 0;
  #dialled = 0;

  constructor(options: DiallerOptions) {
    this.#options = options;
  }

  /** The number of connections opened so far. */
  get dialled(): number {
    return this.#dialled;
  }

  /** The earliest deadline of all running exchanges. Call {@link Dialler.expire} at that time. */
  get deadline(): number {
    if (this.#exchanges.size === 0) return Infinity;
    let earliest = Infinity;
    for (const { deadline } of this.#exchanges.values()) earliest = Math.min(earliest, deadline);
    return earliest;
  }

  start(output: ExchangeOutput, now: number): void {
    const [running, max] = isJoin(output)
      ? [this.#joins, joinConcurrencyMax]
      : [this.#exchanges.size - this.#joins, exchangesMax];
    if (running >= max) {
      this.#options.countDrop('overload');
      const text = `${max} exchanges are already under way`;
      this.#fail(output.exchange, { reason: 'overload', text });
      return;
    }
    const { transport, security, compressedBytesMin } = this.#options;
    const request = sealed(output.request, { security, compressedBytesMin, isDialer: true });
    if (request === undefined) {
      this.#options.countDrop('too-large');
      this.#fail(output.exchange, { reason: 'overload', text: 'the request is too large to send' });
      return;
    }
    this.#dialled += 1;
    const exchange = new Exchange(output, now, security);
    this.#exchanges.set(output.exchange, exchange);
    if (isJoin(output)) this.#joins += 1;
    exchange.connection = transport.dial(output.to, this.#listenerOf(exchange));
    if (exchange.isPushPull) this.#options.tally.stateBytesSent.add(request.length);
    exchange.connection.write(request);
    if (!output.expectsReply) exchange.connection.end();
  }

  /** Sends the close notice on each tether request that has no reply yet, because the peer may have accepted it. */
  announceClose(): void {
    for (const { output, connection } of this.#exchanges.values()) {
      if (output.tether !== undefined) connection?.write(closeNotice);
    }
  }

  /** Reports a failure for each exchange that has timed out. */
  expire(now: number): void {
    for (const exchange of this.#exchanges.values()) {
      if (exchange.deadline > now) continue;
      const { to, timeoutMs } = exchange.output;
      const text = `no answer from ${formatAddress(to)} within ${timeoutMs} ms`;
      this.#finish(exchange, { reason: 'timeout', text });
    }
  }

  #listenerOf(exchange: Exchange): ConnectionListener {
    return this.#options.guarded({
      data: (chunk) => {
        if (exchange.tetherListener !== undefined) return exchange.tetherListener.data(chunk);
        exchange.bytes += chunk.length;
        return this.#read(exchange, () => exchange.reader.push(chunk));
      },
      ended: () => {
        if (exchange.tetherListener !== undefined) return exchange.tetherListener.ended();
        return this.#read(exchange, () => exchange.reader.end());
      },
      closed: (failure) => {
        if (exchange.tetherListener !== undefined) return exchange.tetherListener.closed(failure);
        return this.#closed(exchange, failure);
      },
    });
  }

  #read(exchange: Exchange, take: () => StreamRead): void {
    // If no reply is expected, ignore whatever the peer sends.
    if (exchange.isFinished || !exchange.output.expectsReply) return;
    const read = take();
    switch (read.kind) {
      case 'more':
        return;
      case 'message':
        this.#replied(exchange, read.message);
        return;
      case 'failed':
        this.#options.countDrop(read.reason, exchange.output.to);
        this.#finish(exchange, {
          reason: failureReasons.get(read.reason) ?? 'unreadable',
          text: read.text,
        });
        return;
      default:
        read satisfies never;
    }
  }

  #replied(exchange: Exchange, message: StreamMessage): void {
    if (message.kind === 'error') {
      this.#finish(exchange, { reason: 'remote-error', text: message.text });
      return;
    }
    if (message.kind === 'push-pull') this.#options.tally.stateBytesReceived.add(exchange.bytes);
    const { connection, output } = exchange;
    if (output.tether !== undefined && connection !== undefined && holdsTether(message)) {
      const hasSurplus = exchange.bytes > exchange.reader.messageBytes;
      exchange.tetherListener = this.#options.tethers.hold(output.tether, connection, hasSurplus);
    }
    this.#finish(exchange, undefined);
    this.#options.report({
      kind: 'exchange-replied',
      exchange: exchange.output.exchange,
      message,
    });
    exchange.reader.release();
  }

  #closed(exchange: Exchange, failure: ConnectionFailure | undefined): void {
    if (exchange.isFinished) return;
    if (failure !== undefined) this.#finish(exchange, failure);
    else if (exchange.output.expectsReply) this.#finish(exchange, closedEarly);
    else this.#finish(exchange, undefined);
  }

  #finish(exchange: Exchange, failure: ExchangeFailure | undefined): void {
    exchange.isFinished = true;
    const wasRunning = this.#exchanges.delete(exchange.output.exchange);
    if (wasRunning && isJoin(exchange.output)) this.#joins -= 1;
    const { tally } = this.#options;
    if (exchange.isPushPull) tally.pushPullMs.add(this.#options.now() - exchange.startedAt);
    if (exchange.tetherListener === undefined) exchange.connection?.destroy();
    if (failure !== undefined) this.#fail(exchange.output.exchange, failure);
  }

  #fail(exchange: number, failure: ExchangeFailure): void {
    const { reason, text } = failure;
    this.#options.report({ kind: 'exchange-failed', exchange, failure: { reason, text } });
  }
}

class Exchange {
  readonly output: ExchangeOutput;
  readonly startedAt: number;
  readonly reader: StreamReader;
  connection: Connection | undefined;
  /** Receives the socket's events while the connection is a tether. */
  tetherListener: ConnectionListener | undefined;
  /** The number of bytes of the reply that have arrived so far. */
  bytes = 0;
  isFinished = false;

  constructor(output: ExchangeOutput, startedAt: number, security: Security) {
    this.output = output;
    this.startedAt = startedAt;
    this.reader = new StreamReader({ security, isDialer: true });
  }

  get deadline(): number {
    return this.startedAt + this.output.timeoutMs;
  }

  get isPushPull(): boolean {
    return this.output.request.kind === 'push-pull';
  }
}

function isJoin({ request }: ExchangeOutput): boolean {
  return request.kind === 'push-pull' && request.join;
}

const closedEarly: ExchangeFailure = {
  reason: 'closed',
  text: 'the peer closed the connection without an answer',
};

/** The failure to report when a reply is dropped, keyed by drop reason. All other reasons give `unreadable`. */
const failureReasons: ReadonlyMap<DropReason, ExchangeFailure['reason']> = new Map([
  ['undecryptable', 'undecryptable'],
  ['not-encrypted', 'undecryptable'],
  ['encrypted', 'undecryptable'],
  ['label', 'undecryptable'],
  ['empty', 'closed'],
  ['truncated', 'closed'],
]);
