/** The simulated world: machines, the network between them, and the loop that advances time. */

import { DeadlineQueue } from '../core/deadline-queue.ts';
import { Engine } from '../core/engine.ts';
import type { Output } from '../core/output.ts';
import { unmapIp } from '../model/addresses/address.ts';
import { refuseOldNode } from '../system/processes/old-node.ts';
import { openPacket, sealPacket } from '../wire/packet.ts';
import type { FaultEvent } from './fault-event.ts';
import { CatalogueHistory } from './invariants/catalogue-history.ts';
import type { LinkConditions } from './network/link.ts';
import { SimulatedNetwork } from './network/network.ts';
import { quantise } from './nodes/node-clock.ts';
import type { SimulatedNodeSetup } from './nodes/node-setup.ts';
import type { DownReason } from './nodes/node-view.ts';
import { drawNonce } from './network/nonce.ts';
import type { Datagram, Occurrence } from './occurrence.ts';
import { SharedWire, plainPacketBytes } from './network/shared-wire.ts';
import { SimulatedNode } from './nodes/simulated-node.ts';
import { SimulationError, failureTraceLines } from './simulation-error.ts';
import { SimulatedStreams } from './network/streams.ts';
import { TetherLinks } from './network/tether-links.ts';
import { Trace } from './tracing/trace.ts';
import type { TraceMode } from './tracing/trace.ts';
import type { CheckMode, DriverStyle, EngineFactory, World } from './nodes/world.ts';

/** Maximum number of pending packets, streams and timers. A cluster of 10,000 nodes needs about 100,000. */
export const occurrencesMax = 4_000_000;

const never = (): boolean => false;

export interface ClusterSetting {
  readonly seed: number;
  readonly network: Partial<LinkConditions>;
  readonly compression: boolean;
  readonly driver: DriverStyle;
  readonly checks: CheckMode;
  readonly trace: TraceMode;
  readonly createEngine: EngineFactory | undefined;
  /** Whether every packet is really encoded and decoded. */
  readonly bytes: boolean;
}

/** Counts what the network has carried so far. */
export interface Traffic {
  readonly packets: number;
  readonly packetBytes: number;
  /** The number of packets that did not arrive, for any reason. */
  readonly packetsLost: number;
  readonly streams: number;
  readonly streamBytes: number;
}

export class Cluster implements World<SimulatedNode> {
  readonly seed: number;
  readonly trace: Trace;
  readonly driver: DriverStyle;
  readonly checks: CheckMode;
  readonly compression: boolean;
  readonly createEngine: EngineFactory;
  readonly sharedWire: SharedWire | undefined;
  readonly network: SimulatedNetwork;
  readonly catalogues = new CatalogueHistory();
  /** The text of the scenario that is running. Error messages include it. */
  script: string | undefined;
  onFault: ((event: FaultEvent) => void) | undefined;
  readonly #tethers: TetherLinks;
  readonly #streams: SimulatedStreams;
  readonly #queue = new DeadlineQueue<Occurrence<SimulatedNode>>();
  readonly #nodes = new Map<string, SimulatedNode>();
  readonly #hosts = new Map<string, SimulatedNode>();
  #now = 0;
  #steps = 0;
  #packets = 0;
  #packetBytes = 0;
  #packetsLost = 0;

  constructor(options: ClusterSetting) {
    refuseOldNode();
    this.seed = options.seed;
    this.trace = new Trace(options.trace);
    this.driver = options.driver;
    this.checks = options.checks;
    this.compression = options.compression;
    this.createEngine =
      options.createEngine ??
      ((engine, dependencies, now) => new Engine(engine, dependencies, now));
    this.sharedWire = options.bytes ? undefined : new SharedWire();
    this.network = new SimulatedNetwork(options.network);
    this.#tethers = new TetherLinks(this, this.network);
    this.#streams = new SimulatedStreams({
      world: this,
      network: this.network,
      tethers: this.#tethers,
      hostAt: (ip) => this.#hostAt(ip),
    });
  }

  get now(): number {
    return this.#now;
  }

  /** The number of packets, streams and timers handled so far. */
  get steps(): number {
    return this.#steps;
  }

  get nodes(): ReadonlyMap<string, SimulatedNode> {
    return this.#nodes;
  }

  get traffic(): Traffic {
    return {
      packets: this.#packets,
      packetBytes: this.#packetBytes,
      packetsLost: this.#packetsLost,
      streams: this.#streams.dialled,
      streamBytes: this.#streams.bytes,
    };
  }

  /** Adds a machine to the simulation, but does not start it. */
  add(setup: Omit<SimulatedNodeSetup, 'index'>): SimulatedNode {
    const node = new SimulatedNode(this, { ...setup, index: this.#nodes.size });
    this.#nodes.set(setup.id, node);
    return node;
  }

  /** Assigns an IP to a machine. The machine's previous IP becomes unused. */
  locate(node: SimulatedNode, ip: string): void {
    const before = node.address.ip;
    if (this.#hosts.get(before) === node) this.#hosts.delete(before);
    this.#hosts.set(ip, node);
  }

  stopped(node: SimulatedNode, reason: DownReason): void {
    this.#streams.sever(node.stop(reason));
    this.#tethers.sever(node, reason === 'host-down');
  }

  plan(run: () => void): void {
    this.schedule({ kind: 'plan', run, time: this.#now });
  }

  schedule(occurrence: Occurrence<SimulatedNode>): void {
    if (this.#queue.size >= occurrencesMax)
      this.fail(`more than ${occurrencesMax} pending packets, streams and timers`);
    this.#queue.arm(occurrence.time, occurrence);
  }

  /**
   * Advances virtual time to `time`, and handles all events that are due by then. Calls `shouldStop` after each event.
   * If `shouldStop` returns `true`, this method stops early and returns `false`.
   */
  runTo(time: number, shouldStop: () => boolean = never): boolean {
    const queue = this.#queue;
    const until = quantise(time);
    while (queue.next <= until) {
      const occurrence = queue.takeDue(until) as Occurrence<SimulatedNode>;
      this.#now = occurrence.time;
      this.#steps += 1;
      this.#happen(occurrence);
      if (shouldStop()) return false;
    }
    this.#now = Math.max(this.#now, until);
    return true;
  }

  send(node: SimulatedNode, output: Extract<Output, { kind: 'send' }>): void {
    const datagram = this.#sealed(node, output);
    if (node.isFullyChecked) {
      const packet = openPacket(datagram.bytes, node.security);
      datagram.opened = { with: node.security, packet };
      node.checkSent(packet, datagram.bytes);
    }
    node.tally.sent(datagram.size);
    this.#packets += 1;
    this.#packetBytes += datagram.size;
    const host = this.#hostAt(output.to.ip);
    if (host === undefined || host.address.port !== output.to.port) {
      return this.#lose(node, output.to.ip, 'nobody there');
    }
    this.#carry(node, host, datagram);
  }

  dial(node: SimulatedNode, output: Extract<Output, { kind: 'exchange' }>): void {
    this.#streams.dial(node, output);
  }

  reply(node: SimulatedNode, reply: Omit<Extract<Output, { kind: 'stream-reply' }>, 'kind'>): void {
    this.#streams.reply(node, reply);
  }

  resetTethers(node: SimulatedNode): void {
    this.#tethers.reset(node);
  }

  releaseTether(node: SimulatedNode, tether: number): void {
    this.#tethers.release(node, tether);
  }

  fail(summary: string, cause?: unknown): never {
    const trace = this.trace.lines(failureTraceLines);
    const script = this.script === undefined ? {} : { script: this.script };
    const context = { seed: this.seed, time: this.#now, trace, ...script };
    throw new SimulationError(summary, context, cause === undefined ? {} : { cause });
  }

  #sealed(node: SimulatedNode, output: Extract<Output, { kind: 'send' }>): Datagram {
    const { security, networkRandom } = node;
    const { message, checksum } = output;
    const { id: sender, address: from } = node;
    const parts = this.sharedWire?.partsOf(message) ?? (node.sharedWire && [message]);
    if (parts !== undefined) {
      const size = plainPacketBytes(message, checksum);
      return { sender, from, size, bytes: message, parts, checksum, opened: undefined };
    }
    const nonce = drawNonce(security, networkRandom);
    const { compression } = this;
    const bytes = sealPacket(message, { security, compression, checksum, ...nonce });
    return { sender, from, size: bytes.length, bytes, parts, checksum, opened: undefined };
  }

  #carry(node: SimulatedNode, host: SimulatedNode, datagram: Datagram): void {
    const { size } = datagram;
    const route = { from: node.index, to: host.index };
    const fate = this.network.datagram(route, size, node.networkRandom);
    if (fate.kind === 'lost') return this.#lose(node, host.id, fate.reason);
    if (this.trace.isOn) this.trace.add(this.#now, node.id, 'send', `-> ${host.id} (${size} B)`);
    this.#deliver(host, datagram, fate.delayMs);
    if (fate.copyDelayMs !== undefined) this.#deliver(host, datagram, fate.copyDelayMs);
  }

  #deliver(node: SimulatedNode, datagram: Datagram, delayMs: number): void {
    this.schedule({ kind: 'datagram', node, datagram, time: this.#now + delayMs });
  }

  #lose(node: SimulatedNode, to: string, reason: string): void {
    this.#packetsLost += 1;
    if (this.trace.isOn) this.trace.add(this.#now, node.id, 'lost', `-> ${to} (${reason})`);
  }

  #hostAt(ip: string): SimulatedNode | undefined {
    return this.#hosts.get(ip) ?? this.#hosts.get(unmapIp(ip));
  }

  #happen(occurrence: Occurrence<SimulatedNode>): void {
    switch (occurrence.kind) {
      case 'wake':
        if (occurrence.epoch === occurrence.node.epoch) occurrence.node.wake(occurrence.time);
        return undefined;
      case 'datagram':
        return occurrence.node.receive(occurrence.datagram);
      case 'connection':
        return this.#streams.arrive(occurrence.connection);
      case 'exchange-ended':
        if (occurrence.epoch !== occurrence.node.epoch) return undefined;
        return occurrence.node.exchangeEnded(occurrence.exchange, occurrence.outcome);
      case 'exchange-timed-out':
        if (occurrence.epoch !== occurrence.node.epoch) return undefined;
        return occurrence.node.exchangeTimedOut(occurrence.exchange);
      case 'tether-closed':
        if (occurrence.epoch !== occurrence.node.epoch) return undefined;
        return occurrence.node.tetherClosed(occurrence);
      case 'resume':
        // Ignore this timer if its pause has already ended and a new pause has begun.
        if (occurrence.pauses === occurrence.node.pauses) occurrence.node.resume();
        return undefined;
      case 'plan':
        return occurrence.run();
      default:
        return occurrence satisfies never;
    }
  }
}
