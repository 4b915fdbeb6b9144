/**
 * Detects vanished machines long before gossip declares them failed. When a request receives no data for much longer
 * than usual, the local node pings the instance's node. The gossip thread answers pings even while a request handler is
 * slow. So a missing ack means that the machine or the network has failed.
 *
 * Time is counted in ticks of one timer. A blocked event loop therefore counts as a single tick.
 */

import type { Reachability } from '../registry/api.ts';
import { BoundedMap } from './bounded-map.ts';
import type { InFlight } from './in-flight.ts';

/** The number of timer ticks in `quietMs`. A request must go without data for `quietMs` before its node is pinged. */
const ticksPerQuiet = 2;

/** Maximum number of timer ticks that a request waits for data before its node is pinged, even if the node is slow. */
const usualTicksMax = 32;

/** Maximum number of nodes whose usual latency is stored. When the map is full, the oldest node is forgotten. */
const peersMax = 4_096;

interface Peer {
  /** The timer tick at which response data or a ping ack last arrived from the node. */
  heardAt: number;
  /** How many timer ticks without data are normal for this node: twice the wait for its most recent response data. */
  usualTicks: number;
  /** The tick at which the current series of pings began, or `undefined` if the node is not being pinged. */
  pingedAt: number | undefined;
}

export class PingWatch {
  readonly #reachability: Reachability;
  readonly #requests: Iterable<InFlight>;
  /** The state of each node, by name. A node is added when a request to it receives no data during a tick. */
  readonly #peers = new BoundedMap<string, Peer>(peersMax);
  /** The names of the nodes that are late in answering a ping. New requests avoid these nodes. */
  readonly avoided = new Set<string>();
  #tick = 0;

  constructor(reachability: Reachability, requests: Iterable<InFlight>) {
    this.#reachability = reachability;
    this.#requests = requests;
  }

  get tickMs(): number {
    return this.#reachability.quietMs / ticksPerQuiet;
  }

  /** Returns whether the request has received data since the last call. If so, records that its node is alive. */
  listen(request: InFlight): boolean {
    const { received, instance } = request;
    if (received === request.lastReceived) return false;
    const peer = this.#peers.get(instance.node);
    if (peer !== undefined) {
      peer.heardAt = this.#tick;
      peer.usualTicks = Math.min(2 * request.quietTicks, usualTicksMax);
      if (peer.pingedAt !== undefined) this.avoided.delete(instance.node);
    }
    request.lastReceived = received;
    request.quietTicks = 0;
    request.pingAfterTicks = 0;
    return true;
  }

  tick(): void {
    this.#tick += 1;
    for (const request of this.#requests) {
      if (!this.listen(request)) this.#noteSilence(request);
    }
  }

  #noteSilence(request: InFlight): void {
    const { node } = request.instance;
    const peer = this.#peers.get(node) ?? {
      heardAt: -Infinity,
      usualTicks: 0,
      pingedAt: undefined,
    };
    if (!this.#peers.has(node)) this.#peers.set(node, peer);
    request.quietTicks += 1;
    if (this.#tick - peer.heardAt < ticksPerQuiet) return;
    // If the ping's ack is a whole timer tick late, avoid the node for new requests. That is harmless if it is alive.
    const { pingedAt = this.#tick } = peer;
    if (pingedAt < this.#tick && peer.heardAt < pingedAt) this.avoided.add(node);
    if (request.quietTicks < Math.max(ticksPerQuiet, peer.usualTicks, request.pingAfterTicks))
      return;
    // Double the time until the next ping, so that a long poll or an idle stream causes only a few pings.
    request.pingAfterTicks = 2 * request.quietTicks;
    // `isSilent` never rejects.
    if (peer.pingedAt === undefined) void this.#ping(node, peer);
  }

  /** Pings a node until it answers, sends response data, or is declared failed. */
  async #ping(node: string, peer: Peer): Promise<void> {
    const pingedAt = this.#tick;
    peer.pingedAt = pingedAt;
    while ((await this.#reachability.isSilent(node)) && peer.heardAt < pingedAt) {
      this.avoided.add(node);
      for (const request of this.#requests) {
        if (request.instance.node === node) request.unreachable();
      }
    }
    this.avoided.delete(node);
    peer.pingedAt = undefined;
    peer.heardAt = this.#tick;
  }
}
