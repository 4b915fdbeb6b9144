/**
 * Detects dead machines long before gossip declares them failed. When a request receives no data for much longer than
 * expected, the local node pings the instance's node. A slow request handler cannot delay the ack, because pings are
 * answered on another thread. So a missing ack means that the node, its machine or the network has failed.
 *
 * Time is counted in timer ticks, so that a blocked local event loop counts as only one tick of silence.
 */

import { BoundedMap } from '../../utils/bounded-map.ts';
import type { Reachability } from '../../registry/api.ts';
import { queuedFirst } from './in-flight.ts';
import type { InFlight } from './in-flight.ts';
import type { MachineWatch } from './machine-watch.ts';

/** Minimum number of timer ticks without data before a request triggers a ping. */
const ticksPerQuiet = 2;

/**
 * Maximum number of ticks without data before a request triggers its first ping. The client waits longer for a node
 * that is usually slow, but only up to this limit.
 */
const expectedTicksMax = 32;

/** By how many ticks each quicker ack lowers the expected round trip. */
const ackTicksDecay = 0.25;

/** Maximum number of nodes whose expected latency is stored. When the map is full, the oldest node is forgotten. */
const peersMax = 4_096;

interface Peer {
  /** The timer tick at which response data or a ping ack last arrived from the node. */
  receivedAt: number;
  /** How many ticks without data are normal for this node. The value is twice the length of the latest silence. */
  expectedTicks: number;
  /** The longest of the recent round trips, in ticks. */
  ackTicks: number;
  /** The tick at which the current series of pings began, or `undefined` if the node is not being pinged. */
  pingedAt: number | undefined;
}

export class PingWatch {
  readonly #reachability: Reachability;
  readonly #requests: Iterable<InFlight>;
  readonly #machines: MachineWatch;
  /** The ping state of each node, by name. A node is added when a request to it gets no data for one timer tick. */
  readonly #peers = new BoundedMap<string, Peer>(peersMax);
  /** The nodes that new requests avoid. A `late` ack is only a hint, but a `silent` node has failed a whole probe. */
  readonly avoided = new Map<string, 'late' | 'silent'>();
  #tick = 0;

  constructor(reachability: Reachability, requests: Iterable<InFlight>, machines: MachineWatch) {
    this.#reachability = reachability;
    this.#requests = requests;
    this.#machines = machines;
  }

  get tickMs(): number {
    return this.#reachability.quietMs / ticksPerQuiet;
  }

  /** Returns whether the request has received data since the previous call. If so, marks the target node as alive. */
  listen(request: InFlight): boolean {
    const { received, instance } = request;
    if (received === request.lastReceived) return false;
    const peer = this.#peers.get(instance.node);
    if (peer !== undefined) {
      peer.receivedAt = this.#tick;
      peer.expectedTicks = Math.min(2 * request.quietTicks, expectedTicksMax);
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
      if (!this.listen(request) && request.mayPing) this.#noteSilence(request);
    }
  }

  #noteSilence(request: InFlight): void {
    const { node } = request.instance;
    const peer = this.#peers.get(node) ?? {
      receivedAt: -Infinity,
      expectedTicks: 0,
      ackTicks: 0,
      pingedAt: undefined,
    };
    if (!this.#peers.has(node)) this.#peers.set(node, peer);
    request.quietTicks += 1;
    if (this.#tick - peer.receivedAt < ticksPerQuiet) return;
    const { pingedAt = this.#tick } = peer;
    if (pingedAt + Math.ceil(peer.ackTicks) < this.#tick && peer.receivedAt < pingedAt) {
      if (!this.avoided.has(node)) this.avoided.set(node, 'late');
      // The first question starts the probes, so that their result is there when the ping times out.
      this.#machines.stateOf(request.instance);
    }
    if (request.quietTicks < Math.max(ticksPerQuiet, peer.expectedTicks, request.pingAfterTicks))
      return;
    // Double the time until the next ping, so that a long poll or an idle stream causes only a few pings.
    request.pingAfterTicks = 2 * request.quietTicks;
    // `#ping` never rejects.
    if (peer.pingedAt === undefined) void this.#ping(node, peer);
  }

  /** Pings a node repeatedly. Stops when a ping is answered, response data arrives, or the registry drops the node. */
  async #ping(node: string, peer: Peer): Promise<void> {
    const pingedAt = this.#tick;
    peer.pingedAt = pingedAt;
    let isFirst = true;
    while ((await this.#reachability.isSilent(node)) && peer.receivedAt < pingedAt) {
      isFirst = false;
      this.avoided.set(node, 'silent');
      for (const request of queuedFirst(this.#requests)) {
        const { instance } = request;
        const state = instance.node === node ? this.#machines.stateOf(instance) : 'up';
        if (state !== 'up') request.unreachable(state === 'hidden');
      }
    }
    if (isFirst) peer.ackTicks = Math.max(this.#tick - pingedAt, peer.ackTicks - ackTicksDecay);
    this.avoided.delete(node);
    peer.pingedAt = undefined;
    peer.receivedAt = this.#tick;
  }
}
