/** Does an engine's I/O on a simulated machine. The counterpart on a real node is {@link ../../workers/driver.ts}. */

import type { CatalogueView } from '../../catalogue/view.ts';
import type { CoordinateView } from '../../coordinates/proximity.ts';
import type { Verdict } from '../../core/membership/delegate-request.ts';
import type { Command } from '../../core/input.ts';
import type { Checkpoint, Clocks } from '../../core/options.ts';
import type { Output } from '../../core/output.ts';
import type { Address } from '../../model/address.ts';
import { DriverTally } from '../../workers/driver-tally.ts';
import { coordinatesOf } from '../../workers/driver.ts';
import type { DrivenEngine, DriverOptions, SessionDriver } from '../../workers/driver.ts';
import type { DriverStats } from '../../workers/runtime.ts';
import type { DownReason } from '../node-view.ts';
import type { ProcessSide } from '../process-side.ts';
import type { SimulatedNode } from '../simulated-node.ts';
import type { World } from '../world.ts';
import type { VirtualProcess } from './virtual-process.ts';

/** The engine outputs that go to the simulated network instead of to the simulated process. */
type Carried = Extract<
  Output,
  { readonly kind: 'send' | 'exchange' | 'stream-reply' | 'release-tether' }
>;

export interface SimulatedDriverParts {
  readonly world: World;
  readonly machine: SimulatedNode;
  readonly process: VirtualProcess;
}

export class SimulatedDriver implements SessionDriver, ProcessSide {
  readonly #options: DriverOptions;
  readonly #world: World;
  readonly #machine: SimulatedNode;
  readonly #process: VirtualProcess;
  readonly #tally = new DriverTally();
  #engine: DrivenEngine | undefined;
  #epoch = 0;
  #isSnapshotDue = false;

  constructor(options: DriverOptions, { world, machine, process }: SimulatedDriverParts) {
    this.#options = options;
    this.#world = world;
    this.#machine = machine;
    this.#process = process;
  }

  open(): Promise<Address> {
    const { bind, security } = this.#options;
    const machine = this.#machine;
    machine.attach(this, security);
    this.#engine = this.#options.createEngine(bind, machine.clock.read(this.#world.now));
    this.#epoch = machine.epoch;
    return Promise.resolve(bind);
  }

  start(): void {
    this.#machine.begin();
  }

  command(id: number, command: Command): void {
    if (!this.#isRunning) return;
    if (command.kind === 'leave') this.#options.snapshot?.leave();
    this.#machine.command(command, undefined, id);
  }

  verdict(call: number, verdict: Verdict): void {
    if (this.#isRunning) this.#machine.answer({ kind: 'verdict', consult: call, verdict });
  }

  checkpoint(): Checkpoint {
    return this.#opened().checkpoint();
  }

  get memberCount(): number {
    return this.#engine?.members.size ?? 0;
  }

  get catalogue(): CatalogueView | undefined {
    return this.#isRunning ? this.#engine?.catalogue : undefined;
  }

  clocks(): Clocks {
    return this.#opened().clocks;
  }

  coordinates(names: readonly string[] | undefined): CoordinateView {
    return coordinatesOf(this.#opened().coordinates, names);
  }

  stats(): DriverStats {
    const { tally } = this.#machine;
    const { counters, streamsDialled, streamsServed, pausedMsMax, drops } = tally;
    const { packetsReceived, packetsSent, bytesReceived, bytesSent } = counters;
    const { snapshot } = this.#options;
    const engine = this.#opened().stats();
    return {
      ...engine,
      measures: this.#tally.measures(engine.measures, counters),
      packetsReceived,
      packetsSent,
      bytesReceived,
      bytesSent,
      sendErrors: 0,
      acceptErrors: 0,
      streamsServed,
      streamsDialled,
      receiveBufferBytes: this.#options.receiveBufferBytes,
      pausedMsMax,
      wireDrops: Object.fromEntries(drops),
      streamDrops: Object.fromEntries(tally.streamDrops),
      ...(snapshot !== undefined && { snapshot: snapshot.stats }),
    };
  }

  farewell(): void {
    // Nothing to do. A real driver announces the end of its worker thread here, but a simulation has no threads.
  }

  /** Simulates closing the node's sockets. */
  close(): Promise<void> {
    if (this.#isRunning) this.#world.stopped(this.#machine, 'stopped');
    return Promise.resolve();
  }

  ref(): void {
    // `ref` and `unref` have no effect on a simulated process.
  }

  unref(): void {
    // Nothing to do, because `ref` and `unref` have no effect on a simulated process.
  }

  heard(output: Output): boolean {
    if (isCarried(output)) return false;
    const emit = (): boolean => this.#emit(output);
    // An `answered` output resumes user code that awaits the answer.
    // Use `run` for such an output, so that the user code runs before virtual time advances.
    return output.kind === 'answered' ? this.#process.run(emit) : this.#process.enter(emit);
  }

  resumed(): void {
    this.#process.resume();
  }

  stopped(reason: DownReason): void {
    if (reason === 'thread-lost') {
      const lost = new Error('the simulation ended the thread');
      this.#process.run(() => this.#options.listener.crashed(lost));
    } else if (reason !== 'stopped') this.#process.end();
  }

  /** Whether this driver's engine is still running, and has not been replaced by a restart. */
  get #isRunning(): boolean {
    const { isUp, epoch } = this.#machine;
    return this.#engine !== undefined && isUp && epoch === this.#epoch;
  }

  #opened(): DrivenEngine {
    if (this.#engine === undefined) throw new Error('the driver is not open');
    return this.#engine;
  }

  /** Called after each change of a member or a Lamport clock. An idle node sets no timer, which would slow the run. */
  #writeSnapshotSoon(): void {
    const { snapshot } = this.#options;
    if (snapshot === undefined || this.#isSnapshotDue) return;
    const write = (): void => {
      this.#isSnapshotDue = false;
      if (this.#isRunning) snapshot.expire(this.#options.now());
    };
    this.#isSnapshotDue = true;
    this.#process.setTimer(write, snapshot.flushIntervalMs);
  }

  #emit(output: Exclude<Output, Carried>): boolean {
    const { listener } = this.#options;
    switch (output.kind) {
      case 'fact':
        this.#options.snapshot?.fact(output.fact);
        this.#writeSnapshotSoon();
        listener.fact(output.fact);
        return false;
      case 'user-event':
      case 'query':
        this.#writeSnapshotSoon();
        listener.message(output);
        return false;
      case 'query-progress':
        listener.message(output);
        return false;
      case 'query-asked':
      case 'consult':
      case 'events-missed':
      case 'paused':
        listener.message(output);
        return true;
      case 'answered':
        listener.answered(output.id, output.result);
        return false;
      case 'name-lost':
        listener.nameLost({ matching: output.matching, responses: output.responses });
        return true;
      case 'catalogue-changed':
        listener.catalogueChanged(output.owner);
        return true;
      case 'outputs-wanted': {
        const { stream, id } = output;
        const body = listener.outputsOf(id);
        this.#world.plan(() => this.#machine.answer({ kind: 'check-outputs', stream, body }));
        return true;
      }
      case 'note':
        listener.note(output.note);
        return false;
      default:
        return output satisfies never;
    }
  }
}

function isCarried(output: Output): output is Carried {
  const { kind } = output;
  return (
    kind === 'send' || kind === 'exchange' || kind === 'stream-reply' || kind === 'release-tether'
  );
}
