/** Simulates TCP streams between machines. An outgoing stream can be answered, refused, reset or silently lost. */

import type { ExchangeFailure } from '../../core/input.ts';
import type { Output } from '../../core/output.ts';
import { formatAddress } from '../../model/addresses/address.ts';
import type { Address } from '../../model/addresses/address.ts';
import { randomInteger } from '../../utils/random.ts';
import type { StreamMessage } from '../../model/messages/message.ts';
import { sealStream } from '../../wire/stream.ts';
import { proxyConnectMs } from './link.ts';
import type { SimulatedNetwork } from './network.ts';
import { drawNonce } from './nonce.ts';
import type { SimulatedStream, ExchangeOutcome } from '../occurrence.ts';
import type { SimulatedNode } from '../nodes/simulated-node.ts';
import type { TetherLinks } from './tether-links.ts';
import type { World } from '../nodes/world.ts';

type DialOutput = Extract<Output, { kind: 'exchange' }>;
type StreamReply = Omit<Extract<Output, { kind: 'stream-reply' }>, 'kind'>;

/** The lowest source port of an outgoing stream. The port range is the same as on Linux. */
const ephemeralPortMin = 32_768;
const ephemeralPortCount = 28_232;

const refused: ExchangeFailure = { reason: 'refused', text: 'connection refused' };
const closedByProxy: ExchangeFailure = { reason: 'closed', text: 'closed by a proxy' };

/** What streams need from the simulated world. */
export interface StreamSurroundings {
  readonly world: World<SimulatedNode>;
  readonly network: SimulatedNetwork;
  readonly tethers: TetherLinks;
  /** Returns the simulated node with this IP address, even if the node's process is not running. */
  hostAt(ip: string): SimulatedNode | undefined;
}

export class SimulatedStreams {
  readonly #world: World<SimulatedNode>;
  readonly #network: SimulatedNetwork;
  readonly #tethers: TetherLinks;
  readonly #hostAt: (ip: string) => SimulatedNode | undefined;
  #dialled = 0;
  #bytes = 0;

  constructor(surroundings: StreamSurroundings) {
    this.#world = surroundings.world;
    this.#network = surroundings.network;
    this.#tethers = surroundings.tethers;
    this.#hostAt = (ip) => surroundings.hostAt(ip);
  }

  /** The number of streams opened so far. */
  get dialled(): number {
    return this.#dialled;
  }

  /** The number of bytes written to streams so far. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Starts an exchange, and schedules its timeout. */
  dial(node: SimulatedNode, output: DialOutput): void {
    const { exchange, to, timeoutMs } = output;
    this.#dialled += 1;
    this.#trace(node, 'dial', `-> ${formatAddress(to)} ${output.request.kind} (${exchange})`);
    node.dialled(exchange);
    const time = this.#world.now + timeoutMs;
    const { epoch } = node;
    this.#world.schedule({
      kind: 'exchange-timed-out',
      node,
      epoch,
      exchange,
      time,
    });
    const host = this.#hostAt(to.ip);
    if (host === undefined) {
      return this.#fail(node, exchange, { reason: 'unreachable', text: 'no route to host' }, 0);
    }
    const { isProxied, isRejected } = this.#network.between(
      { from: node.index, to: host.index },
      'tcp',
    );
    if (isRejected === true) return this.#fail(node, exchange, refused, 0);
    const roundTripMs = this.#roundTrip(node, host);
    if (roundTripMs === undefined || host.downReason === 'host-down') {
      if (isProxied === true) this.#fail(node, exchange, closedByProxy, proxyConnectMs);
      return;
    }
    if (host.downReason === 'thread-lost') {
      return this.#fail(node, exchange, { reason: 'closed', text: 'closed at once' }, roundTripMs);
    }
    if (!host.isUp || host.address.port !== to.port) {
      return this.#fail(node, exchange, isProxied === true ? closedByProxy : refused, roundTripMs);
    }
    this.#connect({ node, host, output, afterMs: roundTripMs });
  }

  /** Called when a stream's request arrives at the destination machine. */
  arrive(connection: SimulatedStream<SimulatedNode>): void {
    const { dialler, listener, exchange } = connection;
    if (listener.accept(connection)) return;
    if (listener.downReason === 'host-down' || listener.isPaused) return;
    this.#end(dialler, connection.diallerEpoch, exchange, listener, closed('connection reset'));
  }

  /**
   * Sends the reply, unless `message` is `null`. If `tether` is set, the stream then stays open as an idle connection.
   * Otherwise the stream is closed.
   */
  reply(listener: SimulatedNode, { stream, message, tether }: StreamReply): void {
    const connection = listener.takeStream(stream);
    if (connection === undefined || !connection.expectsReply) return;
    if (tether !== undefined) this.#tethers.add(connection, tether);
    const { dialler, diallerEpoch, exchange } = connection;
    if (message === null) {
      this.#end(dialler, diallerEpoch, exchange, listener, closed('closed without a reply'));
      return;
    }
    const bytes = this.#seal(listener, message, false);
    this.#end(dialler, diallerEpoch, exchange, listener, { kind: 'replied', bytes });
  }

  /** Closes the incoming streams of a process that has died, as a kernel would. */
  sever(connections: readonly SimulatedStream<SimulatedNode>[]): void {
    for (const { dialler, diallerEpoch, exchange, listener, expectsReply } of connections) {
      if (!expectsReply) continue;
      this.#end(dialler, diallerEpoch, exchange, listener, closed('connection reset'));
    }
  }

  #connect(dialled: {
    readonly node: SimulatedNode;
    readonly host: SimulatedNode;
    readonly output: DialOutput;
    readonly afterMs: number;
  }): void {
    const { node, host, output, afterMs } = dialled;
    const flightMs = this.#flight(node, host);
    if (flightMs === undefined) return;
    const connection: SimulatedStream<SimulatedNode> = {
      dialler: node,
      diallerEpoch: node.epoch,
      listener: host,
      exchange: output.exchange,
      from: this.#ephemeral(node),
      request: this.#seal(node, output.request, true),
      expectsReply: output.expectsReply,
      tether: output.tether,
    };
    const time = this.#world.now + afterMs + flightMs;
    this.#world.schedule({ kind: 'connection', connection, time });
  }

  #end(
    dialler: SimulatedNode,
    epoch: number,
    exchange: number,
    listener: SimulatedNode,
    outcome: ExchangeOutcome,
  ): void {
    // If the network is cut, the connecting node is not notified. Its request ends with a timeout instead.
    const flightMs = this.#flight(listener, dialler);
    if (flightMs === undefined) return;
    this.#endAfter(flightMs, { node: dialler, epoch, exchange, outcome });
  }

  #fail(node: SimulatedNode, exchange: number, failure: ExchangeFailure, afterMs: number): void {
    const outcome = { kind: 'failed', failure } as const;
    this.#endAfter(afterMs, { node, epoch: node.epoch, exchange, outcome });
  }

  #endAfter(
    afterMs: number,
    end: { node: SimulatedNode; epoch: number; exchange: number; outcome: ExchangeOutcome },
  ): void {
    const time = this.#world.now + afterMs;
    this.#world.schedule({ kind: 'exchange-ended', ...end, time });
  }

  #flight(from: SimulatedNode, to: SimulatedNode): number | undefined {
    return this.#network.flight({ from: from.index, to: to.index }, from.networkRandom);
  }

  #roundTrip(node: SimulatedNode, host: SimulatedNode): number | undefined {
    const there = this.#flight(node, host);
    // Use the connecting node's random generator for both directions. An incoming connection then has no effect on the
    // listening node's sequence of random numbers.
    const route = { from: host.index, to: node.index };
    const back = this.#network.flight(route, node.networkRandom);
    return there === undefined || back === undefined ? undefined : there + back;
  }

  #ephemeral(node: SimulatedNode): Address {
    const port = ephemeralPortMin + randomInteger(node.networkRandom, ephemeralPortCount);
    return { ip: node.address.ip, port };
  }

  #seal(node: SimulatedNode, message: StreamMessage, isDialer: boolean): Uint8Array {
    const { security, networkRandom } = node;
    const nonce = drawNonce(security, networkRandom);
    const { compression } = this.#world;
    const bytes = sealStream(message, { security, compression, isDialer, ...nonce });
    node.sharedWire?.written(bytes, message);
    this.#bytes += bytes.length;
    node.tally.streamSent(bytes.length);
    return bytes;
  }

  #trace(node: SimulatedNode, action: string, detail: string): void {
    this.#world.trace.add(this.#world.now, node.id, action, detail);
  }
}

function closed(text: string): ExchangeOutcome {
  return { kind: 'failed', failure: { reason: 'closed', text } };
}
