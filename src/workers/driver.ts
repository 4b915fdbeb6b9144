/**
 * Connects an engine to a transport. The driver converts received messages to inputs, acts on the engine's outputs in
 * order, and wakes the engine at its deadline. The driver works the same in a worker thread and on the main thread.
 */

import type { CatalogueView } from '../catalogue/view.ts';
import type { Coordinate } from '../coordinates/coordinate.ts';
import type { CoordinateView } from '../coordinates/proximity.ts';
import type { DropReason } from '../core/codec.ts';
import type { Verdict } from '../core/membership/delegate-request.ts';
import type { Engine } from '../core/engine.ts';
import type { Command, Input } from '../core/input.ts';
import { LogThrottle } from '../core/log-throttle.ts';
import type { Checkpoint, Clocks } from '../core/options.ts';
import type { Address } from '../model/addresses/address.ts';
import type { Security } from '../wire/security.ts';
import { Alarm } from './alarm.ts';
import { Dialler } from './network/dialler.ts';
import { DriverTally } from './driver-tally.ts';
import { dispatch } from './dispatch.ts';
import type { EngineIo, OutputListener } from './dispatch.ts';
import type { DriverStats } from './runtime.ts';
import type { SnapshotKeeper } from './storage/snapshot-keeper.ts';
import { PacketCodec } from './network/packet-codec.ts';
import { StreamServer } from './network/stream-server.ts';
import { TetherKeeper } from './network/tether-keeper.ts';
import type { Connection, ConnectionListener, Transport } from './network/transport.ts';
import { WireDrops } from './network/wire-drops.ts';

/** The part of an engine that a driver uses. */
export type DrivenEngine = Pick<
  Engine,
  | 'step'
  | 'deadline'
  | 'timeoutAt'
  | 'clocks'
  | 'checkpoint'
  | 'members'
  | 'coordinates'
  | 'catalogue'
  | 'gossipRounds'
  | 'stats'
>;

export interface DriverListener extends OutputListener {
  /** The engine threw an error, and the driver has stopped. The caller must still close the driver's sockets. */
  crashed(error: unknown): void;
}

export interface DriverOptions {
  readonly transport: Transport;
  readonly security: Security;
  /** Minimum message size for compression. Shorter messages are sent uncompressed. */
  readonly compressedBytesMin: number;
  readonly receiveBufferBytes: number;
  readonly streamTimeoutMs: number;
  /** The address to listen on. */
  readonly bind: Address;
  /** Creates the engine once the port is known. */
  createEngine(bound: Address, now: number): DrivenEngine;
  /** Milliseconds since the Unix epoch. If this clock goes backwards, the driver keeps using the latest time it saw. */
  now(): number;
  readonly listener: DriverListener;
  /** The snapshot file. The caller must open the file before the driver starts, and must also close the file. */
  readonly snapshot?: SnapshotKeeper | undefined;
}

/** The methods of `Driver` that an `EngineSession` uses. The simulator has its own implementation of them. */
export type SessionDriver = Pick<
  Driver,
  | 'open'
  | 'start'
  | 'command'
  | 'verdict'
  | 'checkpoint'
  | 'memberCount'
  | 'catalogue'
  | 'clocks'
  | 'coordinates'
  | 'stats'
  | 'announceClose'
  | 'close'
  | 'ref'
  | 'unref'
>;

export class Driver {
  readonly #options: DriverOptions;
  readonly #transport: Transport;
  readonly #listener: DriverListener;
  readonly #alarm: Alarm;
  readonly #packets: PacketCodec;
  readonly #dialler: Dialler;
  readonly #server: StreamServer;
  readonly #tethers = new TetherKeeper((closed) => this.#step(closed));
  readonly #tally = new DriverTally();
  readonly #drops: WireDrops;
  readonly #pauseThrottle = new LogThrottle();
  /** Engine inputs that arrived while the driver was acting on the engine's outputs. The inputs are handled next. */
  readonly #inputs: Input[] = [];
  readonly #io: EngineIo = {
    send: ({ message, checksum, to }) =>
      this.#transport.send(this.#packets.seal(message, checksum), to),
    dial: (exchange) => this.#dialler.start(exchange, this.#now),
    reply: (reply) => this.#server.reply(reply),
    releaseTether: (tether) => this.#tethers.release(tether),
    enqueue: (input) => this.#step(input),
  };
  #engine: DrivenEngine | undefined;
  #isStepping = false;
  #now = 0;
  #clocks: Clocks = { memberTime: 0, eventTime: 0, queryTime: 0 };

  constructor(options: DriverOptions) {
    const { transport, security, compressedBytesMin, listener } = options;
    this.#options = options;
    this.#transport = transport;
    this.#listener = listener;
    this.#packets = new PacketCodec(security, compressedBytesMin);
    const now = (): number => this.#tick();
    const drops = new WireDrops({ note: (note) => listener.note(note), now });
    this.#drops = drops;
    const countDrop = (reason: DropReason, from?: Address): void => drops.count(reason, from);
    this.#alarm = new Alarm({
      now,
      reads: () => transport.counters.reads,
      timeoutAt: () => this.#earliest(this.#engine?.timeoutAt),
      judge: (pausedMs) => this.#judge(pausedMs),
    });
    const report = (input: Input): void => this.#step(input);
    this.#dialler = new Dialler({
      transport,
      security,
      compressedBytesMin,
      report,
      now,
      tally: this.#tally,
      tethers: this.#tethers,
      guarded: (message) => this.#guarded(message),
      countDrop,
    });
    const timeoutMs = options.streamTimeoutMs;
    this.#server = new StreamServer({
      security,
      compressedBytesMin,
      timeoutMs,
      now,
      tally: this.#tally,
      tethers: this.#tethers,
      request: report,
      countDrop: (reason, from) => drops.countStream(reason, from),
    });
  }

  /** Opens the sockets, awaits `whenBound`, and creates the engine. Rejects with `ERR_BIND` if binding fails. */
  async open(whenBound?: () => Promise<void>): Promise<Address> {
    const bound = await this.#transport.open(this.#options.bind, {
      packet: (bytes, from) => this.#receive(bytes, from),
      accepted: (connection) => this.#accept(connection),
      refused: (lacking) => {
        const text = `the gossip port refuses connections, because it has run out of ${lacking}`;
        this.#listener.note({ level: 'warn', text, fields: { lacking } });
      },
    });
    if (whenBound !== undefined) await whenBound();
    this.#engine = this.#options.createEngine(bound, this.#tick());
    this.#clocks = this.#engine.clocks;
    return bound;
  }

  /** Starts the engine. Call {@link Driver.open} before this method. */
  start(): void {
    this.#step({ kind: 'start' });
    this.#noteReceiveBuffer();
  }

  command(id: number, command: Command): void {
    if (command.kind === 'leave') this.#options.snapshot?.leave();
    this.#step({ kind: 'command', id, command });
  }

  /** Passes the decision of a delegate to the engine. */
  verdict(call: number, verdict: Verdict): void {
    this.#step({ kind: 'verdict', consult: call, verdict });
  }

  /** Returns the engine's current state. Call {@link Driver.open} before this method. */
  checkpoint(): Checkpoint {
    return this.#opened().checkpoint();
  }

  /** The number of members that the engine knows, in any state. It is 0 once the engine has stopped. */
  get memberCount(): number {
    return this.#engine?.members.size ?? 0;
  }

  /** The engine's catalogue of services. `undefined` if the engine has no catalogue or has stopped. */
  get catalogue(): CatalogueView | undefined {
    return this.#engine?.catalogue;
  }

  /** The engine's Lamport clocks after the last fully processed input. They are still available after a crash. */
  clocks(): Clocks {
    return this.#clocks;
  }

  /** Copies the network coordinates of the named members (default: all), to be sent to the main thread. */
  coordinates(names: readonly string[] | undefined): CoordinateView {
    return coordinatesOf(this.#opened().coordinates, names);
  }

  stats(): DriverStats {
    const { counters, receiveBufferBytes } = this.#transport;
    const { snapshot } = this.#options;
    const engine = this.#opened().stats();
    return {
      ...engine,
      measures: this.#tally.measures(engine.measures, counters),
      packetsReceived: counters.packetsReceived,
      packetsSent: counters.packetsSent,
      bytesReceived: counters.bytesReceived,
      bytesSent: counters.bytesSent,
      sendErrors: counters.sendErrors,
      acceptErrors: counters.acceptErrors,
      streamsServed: this.#server.served,
      streamsDialled: this.#dialler.dialled,
      receiveBufferBytes,
      pausedMsMax: Math.round(this.#alarm.pausedMsMax),
      wireDrops: this.#drops.counts,
      streamDrops: this.#drops.streamCounts,
      ...(snapshot !== undefined && { snapshot: snapshot.stats }),
    };
  }

  /**
   * Tells peers that the thread is ending but the process is not. Otherwise peers would report the node as dead when
   * the sockets close.
   */
  announceClose(): void {
    this.#tethers.announceClose();
    this.#dialler.announceClose();
  }

  /** Closes the sockets without a graceful leave. Idempotent. */
  close(): Promise<void> {
    this.#engine = undefined;
    this.#alarm.stop();
    return this.#transport.close();
  }

  ref(): void {
    this.#alarm.ref();
    this.#transport.ref();
  }

  unref(): void {
    this.#alarm.unref();
    this.#transport.unref();
  }

  #opened(): DrivenEngine {
    if (this.#engine === undefined) throw new Error('the driver is not open');
    return this.#engine;
  }

  /** The current time, which never goes backwards. */
  #tick(): number {
    this.#now = Math.max(this.#now, this.#options.now());
    return this.#now;
  }

  #receive(bytes: Uint8Array, from: Address): void {
    if (this.#engine === undefined) return;
    try {
      const { messages, drops } = this.#packets.open(bytes);
      for (const reason of drops) this.#drops.count(reason, from);
      if (messages.length > 0) this.#step({ kind: 'packet', from, messages });
    } catch (error) {
      this.#crash(error);
    }
  }

  #accept(connection: Connection): ConnectionListener | undefined {
    if (this.#engine === undefined) return undefined;
    const listener = this.#server.accept(connection);
    this.#arm();
    return listener && this.#guarded(listener);
  }

  /** Wraps a listener. If the listener throws, which is a bug in Folkmoot, the error is reported as an engine crash. */
  #guarded(listener: ConnectionListener): ConnectionListener {
    const guard = (call: () => void): void => {
      if (this.#engine === undefined) return;
      try {
        call();
      } catch (error) {
        this.#crash(error);
      }
    };
    return {
      data: (chunk) => guard(() => listener.data(chunk)),
      ended: () => guard(() => listener.ended()),
      closed: (failure) => guard(() => listener.closed(failure)),
    };
  }

  /** Handles the timeouts that are due. The alarm waits for the sockets to drain before it calls this method. */
  #judge(pausedMs: number): number {
    if (pausedMs > 0) {
      this.#notePause(pausedMs);
      this.#step({ kind: 'paused', forMs: pausedMs });
    }
    const now = this.#tick();
    this.#dialler.expire(now);
    this.#server.expire(now);
    this.#options.snapshot?.expire(now);
    if ((this.#engine?.deadline ?? Infinity) <= now) this.#step({ kind: 'timer' });
    return this.#earliest(this.#engine?.deadline);
  }

  /** Logs that the process was paused. Logs at most once a minute, because a CPU quota can cause frequent pauses. */
  #notePause(pausedMs: number): void {
    const suppressed = this.#pauseThrottle.suppressed('paused', this.#tick());
    if (suppressed === undefined) return;
    this.#listener.note({
      level: 'warn',
      text: 'this process did not run for a while; silent members get more time to answer',
      fields: { pausedMs: Math.round(pausedMs), ...(suppressed > 0 && { unsaid: suppressed }) },
    });
  }

  /** The earliest of an engine's deadline and the driver's own deadlines. */
  #earliest(deadline = Infinity): number {
    const snapshot = this.#options.snapshot?.deadline ?? Infinity;
    return Math.min(deadline, this.#dialler.deadline, this.#server.deadline, snapshot);
  }

  #arm(): void {
    if (this.#engine !== undefined) this.#alarm.set(this.#earliest(this.#engine.deadline));
  }

  /** Passes an input to the engine, and acts on the engine's outputs. Any input that arrives meanwhile is queued. */
  #step(input: Input): void {
    if (this.#engine === undefined) return;
    if (this.#isStepping) return void this.#inputs.push(input);
    this.#isStepping = true;
    try {
      for (let next: Input | undefined = input; next !== undefined; next = this.#inputs.shift()) {
        const { gossipRounds } = this.#engine;
        const outputs = this.#engine.step(next, this.#tick());
        const startedAt = this.#now;
        this.#clocks = this.#engine.clocks;
        const hasGossiped = this.#engine.gossipRounds > gossipRounds;
        for (const output of outputs) {
          if (output.kind === 'fact') this.#options.snapshot?.fact(output.fact);
          dispatch(output, this.#io, this.#listener);
        }
        this.#packets.forgetSealed();
        if (hasGossiped) this.#tally.gossipMs.add(this.#tick() - startedAt);
        this.#options.snapshot?.expire(this.#now);
      }
      this.#arm();
    } catch (error) {
      this.#crash(error);
    } finally {
      this.#isStepping = false;
    }
  }

  #crash(error: unknown): void {
    if (this.#engine === undefined) throw error; // The crash was reported already; let the error propagate.
    this.#engine = undefined;
    this.#alarm.stop();
    this.announceClose();
    this.#listener.crashed(error);
  }

  #noteReceiveBuffer(): void {
    const granted = this.#transport.receiveBufferBytes;
    const wanted = this.#options.receiveBufferBytes;
    if (granted === 0 || granted >= wanted) return;
    this.#listener.note({
      level: 'warn',
      text: 'the kernel grants a smaller UDP receive buffer than wanted, so long pauses may lose packets; raise net.core.rmem_max',
      fields: { grantedBytes: granted, wantedBytes: wanted },
    });
  }
}

/** Copies the coordinates of the named members, or of all members if `names` is undefined. */
export function coordinatesOf(
  known: CoordinateView,
  names: readonly string[] | undefined,
): CoordinateView {
  if (names === undefined) return new Map(known);
  const wanted = new Map<string, Coordinate>();
  for (const name of names) {
    const coordinate = known.get(name);
    if (coordinate !== undefined) wanted.set(name, coordinate);
  }
  return wanted;
}
