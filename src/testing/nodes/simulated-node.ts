/**
 * One machine of a simulation. It has an engine, a clock, a kernel receive buffer, and a process that can end, pause
 * and restart. The machine also does the engine's I/O.
 */

import type { EngineStats } from '../../core/engine-stats.ts';
import type { Command, ExchangeFailure, Input } from '../../core/input.ts';
import type { Checkpoint, EngineOptions } from '../../core/options.ts';
import type { EngineDependencies } from '../../core/engine.ts';
import type { KeyringAccess } from '../../core/messaging/keyring.ts';
import type { CommandResult, Note, Output } from '../../core/output.ts';
import { formatAddress } from '../../model/addresses/address.ts';
import { errorMessage } from '../../utils/error-message.ts';
import type { Fact } from '../../model/members/fact.ts';
import { codec } from '../../wire/codec.ts';
import type { EngineMessage } from '../../workers/channel/port-protocol.ts';
import { dispatch } from '../../workers/dispatch.ts';
import type { EngineIo, OutputListener } from '../../workers/dispatch.ts';
import { keyringAccess } from '../../workers/storage/keyring-access.ts';
import type { OpenedPacket } from '../../wire/packet.ts';
import type { Security } from '../../wire/security.ts';
import {
  describeCommand,
  describeFact,
  describePacket,
  describeUserOutput,
} from '../tracing/describe.ts';
import { CatalogueCopy } from './catalogue-copy.ts';
import { CommandTable } from './command-table.ts';
import type { PendingCommand } from './command-table.ts';
import { forkRandom } from '../fork-random.ts';
import { eventKinds } from './member-event.ts';
import { NodeChecker } from '../invariants/node-checker.ts';
import { NodeClock } from './node-clock.ts';
import type { SimulatedNodeSetup } from './node-setup.ts';
import type { DownReason, NodeView } from './node-view.ts';
import { NetworkedNode } from './networked-node.ts';
import { PauseState } from './pause-state.ts';
import type { ProcessHooks } from './process-hooks.ts';
import { KernelBuffer } from './inbox.ts';
import type { SimulatedStream, Datagram, ExchangeOutcome } from '../occurrence.ts';
import { unreadable } from '../network/stream-bytes.ts';
import type { UserOutput } from './user-output.ts';
import type { SimulatedEngine, World } from './world.ts';

type TetherClosed = Extract<Input, { kind: 'tether-closed' }>;

/** Maximum number of times that a node's timer may fire at one virtual time. A higher count indicates a livelock. */
const stepsAtOneInstantMax = 1_000;
/** The first id for commands from the simulator. Lower ids are reserved for commands from the simulated process. */
const ownCommandsFrom = 2 ** 40;

export class SimulatedNode extends NetworkedNode implements NodeView {
  readonly clock: NodeClock;
  readonly inbox: KernelBuffer<SimulatedNode>;
  readonly pauseState = new PauseState();
  #checker: NodeChecker | undefined;
  #epoch = 0;
  /** How many times the process has been paused. */
  pauses = 0;
  #wakeAt = Infinity;
  #lastTimerAt = -1;
  #timerStepsNow = 0;
  #hasLostName = false;
  readonly #commands = new CommandTable();
  /** The exchanges whose result the engine is still waiting for. */
  readonly #exchanges = new Set<number>();
  readonly #streams = new Map<number, SimulatedStream<SimulatedNode>>();
  #lastStream = 0;
  /** Simulates the main thread's copy of the service catalogue, and checks the catalogue's invariants. */
  readonly catalogueCopy: CatalogueCopy;
  /** The simulated process that hosts the engine. If there is none, the simulator answers the engine's requests. */
  #process: ProcessHooks | undefined;
  readonly #io: EngineIo = {
    send: (packet) => this.world.send(this, packet),
    dial: (exchange) => this.world.dial(this, exchange),
    reply: (reply) => this.world.reply(this, reply),
    releaseTether: (tether) => this.world.releaseTether(this, tether),
    enqueue: (input) => this.world.plan(() => this.#step(input)),
  };
  /** Passes outputs to the process, or stands in for it, and records them for the trace and the checks. */
  readonly #listener: OutputListener = {
    fact: (fact) => this.#emitFact(fact),
    message: (message) => this.#emitMessage(message),
    answered: (id, result) => this.#answer(id, result),
    note: (note) => this.#note(note),
    nameLost: (vote) => {
      if (this.#process !== undefined) return this.#process.listener.nameLost(vote);
      this.#trace('name-lost', `${vote.matching} of ${vote.responses}`);
      this.#hasLostName = true;
    },
    catalogueChanged: (owner) => {
      if (this.#process !== undefined) return this.#process.listener.catalogueChanged(owner);
      this.catalogueCopy.changed(owner);
      this.#emitOutput({ kind: 'catalogue-changed', owner });
    },
    outputsOf: (id) => this.#process?.listener.outputsOf(id) ?? this.outputsListener?.(id) ?? null,
  };

  constructor(world: World, setup: SimulatedNodeSetup) {
    super(world, setup);
    this.clock = new NodeClock(setup.clockOffsetMs);
    this.inbox = new KernelBuffer(setup.receiveBufferBytes);
    const othersChecked = this.isFullyChecked ? 'all' : 'own';
    this.catalogueCopy = new CatalogueCopy(this, {
      history: world.catalogues,
      random: forkRandom(world.seed, `main/${setup.id}`),
      checks: world.checks === 'none' ? 'none' : othersChecked,
    });
  }

  get isPaused(): boolean {
    return this.pauseState.since !== undefined;
  }

  /** The number of times that this machine's process has started. */
  get epoch(): number {
    return this.#epoch;
  }

  stats(): EngineStats {
    return this.#running().stats();
  }

  checkpoint(): Checkpoint {
    return this.#running().checkpoint();
  }

  /** Starts a new process with a new engine. */
  start(options: EngineOptions): void {
    const { keyring } = this.security;
    const dependencies = this.awaken(options, keyring && keyringAccess(keyring));
    const world = this.world;
    this.take(options, world.createEngine(options, dependencies, this.clock.read(world.now)));
    this.begin();
  }

  /** Prepares a new process. Create an engine with the returned dependencies, and pass the engine to {@link take}. */
  awaken(options: EngineOptions, keyring: KeyringAccess | undefined): EngineDependencies {
    const world = this.world;
    this.#epoch += 1;
    this.down = undefined;
    this.pauseState.engineCreated();
    this.#wakeAt = Infinity;
    this.#hasLostName = false;
    this.startedWith = options;
    this.clock.forget(world.now);
    const random = forkRandom(world.seed, `engine/${this.id}/${this.#epoch}`);
    return {
      codec: this.sharedWire?.codec ?? codec,
      random,
      ...(keyring !== undefined && { keyring }),
    };
  }

  take(options: EngineOptions, engine: SimulatedEngine): void {
    this.engine = engine;
    // The checker starts from the engine's state. An engine that resumes from a checkpoint has no state until its first
    // step. In that case, `begin` creates the checker after that step.
    this.#checker = options.resume === undefined ? this.#newChecker(options, engine) : undefined;
    this.#trace('start', `${options.name} at ${formatAddress(options.advertise)}`);
    this.world.onFault?.({ kind: 'start', node: this.id });
  }

  begin(): void {
    this.#step({ kind: 'start' });
    if (this.engine === undefined || this.startedWith === undefined) return;
    this.#checker ??= this.#newChecker(this.startedWith, this.engine);
  }

  /** Attaches a simulated process. The process receives the engine's outputs and answers the engine's requests. */
  attach(process: ProcessHooks | undefined, security: Security): void {
    this.#process = process;
    this.security = security;
    this.#commands.keepBelow(ownCommandsFrom);
  }

  /**
   * Ends the process abruptly, without a graceful leave. Returns the incoming streams that the kernel then closes. If
   * `reason` is `host-down`, the kernel is down too and closes nothing, so the result is empty.
   */
  stop(reason: DownReason): readonly SimulatedStream<SimulatedNode>[] {
    this.down = reason;
    this.pauseState.ended();
    this.#trace('stop', reason);
    this.world.onFault?.({ kind: 'stop', node: this.id, reason });
    const severed = [...this.#streams.values(), ...this.inbox.drainConnections()];
    this.inbox.clear();
    this.#streams.clear();
    this.#exchanges.clear();
    this.#commands.clear();
    const process = this.#process;
    this.#process = undefined;
    process?.stopped(reason);
    return reason === 'host-down' ? [] : severed;
  }

  pause(): void {
    const hasProcess = this.isUp || this.pauseState.isStarting;
    if (!hasProcess || this.isPaused) return;
    this.pauseState.since = this.world.now;
    this.pauses += 1;
    this.#trace('pause', '');
    this.world.onFault?.({ kind: 'pause', node: this.id });
  }

  resume(): void {
    const { since, isStarting } = this.pauseState;
    if (since === undefined) return;
    this.pauseState.since = undefined;
    if (isStarting) return;
    const forMs = this.world.now - since;
    this.tally.paused(forMs);
    this.#trace('resume', `after ${forMs} ms, ${this.inbox.size} waiting`);
    this.world.onFault?.({ kind: 'resume', node: this.id });
    if (this.world.driver === 'draining') {
      this.#drain();
      this.#step({ kind: 'paused', forMs });
      this.#judgeTimeouts();
      this.#step({ kind: 'timer' });
    } else {
      this.#judgeTimeouts();
      this.#step({ kind: 'timer' });
      this.#drain();
    }
    this.#process?.resumed();
  }

  /** Sends a command to the engine. Calls `done` when the engine has answered. `id` defaults to a new id. */
  command(command: Command, done?: () => void, id?: number): PendingCommand {
    this.#running();
    const pending = this.#commands.add(command, done, id);
    this.#trace('command', describeCommand(command));
    if (this.#process === undefined) this.catalogueCopy.commanded(pending.id, command);
    this.#step({ kind: 'command', id: pending.id, command });
    return pending;
  }

  /** Gives the engine the answer to one of its requests. The answer comes from the simulated process. */
  answer(answer: Extract<Input, { kind: 'verdict' | 'check-outputs' }>): void {
    this.#step(answer);
  }

  /** Fires the timer that was set for `time`. */
  wake(time: number): void {
    if (time !== this.#wakeAt) return;
    this.#wakeAt = Infinity;
    if (!this.isUp || this.isPaused) return;
    if (this.clock.read(time) < this.#running().deadline) return this.#arm();
    this.#timerStepsNow = this.#lastTimerAt === time ? this.#timerStepsNow + 1 : 1;
    this.#lastTimerAt = time;
    if (this.#timerStepsNow > stepsAtOneInstantMax) {
      this.world.fail(`${this.id}: ${this.#timerStepsNow} timer steps without time going on`);
    }
    this.#step({ kind: 'timer' });
  }

  /** Sets the timer again after the clock has jumped or changed its rate. */
  rearm(): void {
    this.#wakeAt = Infinity;
    if (this.isUp && !this.isPaused) this.#arm();
  }

  /** Called when a datagram arrives at the machine. */
  receive(datagram: Datagram): void {
    if (!this.isUp) return;
    if (this.isPaused) {
      if (!this.inbox.pushDatagram(datagram)) this.#trace('overflow', `<- ${datagram.sender}`);
      return;
    }
    this.#read(datagram);
  }

  /** Called when a stream arrives at the machine. Returns `false` if the machine does not accept the connection. */
  accept(connection: SimulatedStream<SimulatedNode>): boolean {
    if (!this.isUp) return false;
    if (this.isPaused) return this.inbox.pushConnection(connection);
    this.#serve(connection);
    return true;
  }

  /** Called when the kernel reports that an outgoing stream has ended. */
  exchangeEnded(exchange: number, outcome: ExchangeOutcome): void {
    if (!this.#exchanges.has(exchange)) return;
    if (this.isPaused) this.inbox.pushOutcome(exchange, outcome);
    else this.#conclude(exchange, outcome);
  }

  /** Called when an exchange has timed out. */
  exchangeTimedOut(exchange: number): void {
    if (!this.#exchanges.has(exchange)) return;
    if (this.isPaused) this.inbox.pushTimeout(exchange);
    else this.#failExchange(exchange, { reason: 'timeout', text: 'no reply in time' });
  }

  /** Called when the kernel reports that a tether has closed. */
  tetherClosed({ tether, hasParted, isClean = false }: Omit<TetherClosed, 'kind'>): void {
    if (!this.isUp) return;
    if (this.isPaused) return this.inbox.pushTetherEnd({ tether, hasParted, isClean });
    this.#trace('tether', `${tether} ${hasParted ? 'released' : 'closed'}`);
    this.#step({ kind: 'tether-closed', tether, hasParted, isClean });
  }

  /** Records that the engine has started an exchange. */
  dialled(exchange: number): void {
    this.tally.streamsDialled += 1;
    this.#exchanges.add(exchange);
  }

  /** Removes and returns an incoming stream, so that the caller can reply on it. */
  takeStream(stream: number): SimulatedStream<SimulatedNode> | undefined {
    const connection = this.#streams.get(stream);
    this.#streams.delete(stream);
    return connection;
  }

  /** Runs the invariant checks for a packet that this node is about to send. */
  checkSent(packet: OpenedPacket, bytes: Uint8Array): void {
    this.#checker?.sent(packet, bytes);
  }

  /** Runs all invariant checks, including the expensive ones. */
  checkAll(): void {
    if (!this.isUp) return;
    this.#checker?.complete();
    this.catalogueCopy.complete();
    this.#failOnProblem();
  }

  #newChecker(options: EngineOptions, engine: SimulatedEngine): NodeChecker | undefined {
    if (this.world.checks === 'none') return undefined;
    return new NodeChecker(options, engine, this.isFullyChecked);
  }

  #running(): SimulatedEngine {
    if (this.engine === undefined) return this.world.fail(`${this.id} was never started`);
    return this.engine;
  }

  #drain(): void {
    for (const datagram of this.inbox.drainDatagrams()) this.#read(datagram);
    for (const connection of this.inbox.drainConnections()) this.#serve(connection);
    for (const { exchange, outcome } of this.inbox.drainOutcomes()) {
      this.#conclude(exchange, outcome);
    }
    for (const end of this.inbox.drainTetherEnds()) this.tetherClosed(end);
  }

  #judgeTimeouts(): void {
    for (const exchange of this.inbox.drainTimeouts()) this.exchangeTimedOut(exchange);
  }

  #read(datagram: Datagram): void {
    const { size, from, sender } = datagram;
    const opened = this.open(datagram);
    const world = this.world;
    if (world.trace.isOn) {
      this.#trace('packet', `<- ${sender} ${describePacket(opened.messages, size)}`);
      for (const reason of opened.drops) this.#trace('drop', `<- ${sender} ${reason}`);
    }
    if (opened.messages.length > 0) this.#step({ kind: 'packet', from, messages: opened.messages });
  }

  #serve(connection: SimulatedStream<SimulatedNode>): void {
    const { request, from, dialler, diallerEpoch } = connection;
    const read = this.readStream(request, false);
    this.tally.streamsServed += 1;
    const stream = ++this.#lastStream;
    this.#streams.set(stream, connection);
    if (read.kind === 'message') {
      this.#trace('stream', `<- ${dialler.id} ${read.message.kind} (${request.length} B)`);
      // Deliver the request even if the sender has already stopped. A real socket would deliver the request too.
      this.#step({ kind: 'stream-request', stream, from, message: read.message });
      return;
    }
    this.#trace('drop', `<- ${dialler.id}/${diallerEpoch} stream: ${read.reason}`);
    this.tally.streamRefused(read.reason);
    const message = read.answer ? ({ kind: 'error', text: read.text } as const) : null;
    this.world.reply(this, { stream, message });
  }

  #conclude(exchange: number, outcome: ExchangeOutcome): void {
    if (outcome.kind === 'failed') return this.#failExchange(exchange, outcome.failure);
    const { bytes } = outcome;
    const read = this.readStream(bytes, true);
    if (read.kind === 'failed') {
      return this.#failExchange(exchange, unreadable(read.reason, read.text));
    }
    const { message } = read;
    if (message.kind === 'error') {
      return this.#failExchange(exchange, { reason: 'remote-error', text: message.text });
    }
    this.#trace('reply', `exchange ${exchange} ${message.kind} (${bytes.length} B)`);
    this.#exchanges.delete(exchange);
    this.#step({ kind: 'exchange-replied', exchange, message });
  }

  #failExchange(exchange: number, failure: ExchangeFailure): void {
    this.#exchanges.delete(exchange);
    this.#trace('failed', `exchange ${exchange} ${failure.reason}`);
    this.#step({ kind: 'exchange-failed', exchange, failure });
  }

  #step(input: Input): void {
    const engine = this.#running();
    const world = this.world;
    if (!this.isUp) return;
    for (const output of this.#outputsOf(engine, input)) dispatch(output, this.#io, this.#listener);
    this.#checker?.stepped();
    this.catalogueCopy.stepped();
    this.#failOnProblem();
    if (this.#hasLostName) {
      world.stopped(this, 'name-lost');
      return;
    }
    if (this.isUp) this.#arm();
  }

  #outputsOf(engine: SimulatedEngine, input: Input): readonly Output[] {
    try {
      return engine.step(input, this.clock.read(this.world.now));
    } catch (error) {
      const text = errorMessage(error);
      return this.world.fail(`${this.id}: the engine threw on ${input.kind}: ${text}`, error);
    }
  }

  #emitMessage(message: EngineMessage): void {
    const { kind } = message;
    if (this.#process !== undefined) this.#process.listener.message(message);
    else if (kind === 'consult') {
      // The simulator has no delegate to ask, so it accepts.
      this.#io.enqueue({ kind: 'verdict', consult: message.id, verdict: { accept: true } });
    }
    if (kind === 'user-event' || kind === 'query' || kind === 'query-progress')
      this.#emitOutput(message);
  }

  #emitFact(fact: Fact): void {
    this.#process?.listener.fact(fact);
    if (this.world.trace.isOn) this.#trace('fact', describeFact(fact));
    this.#checker?.fact(fact);
    const kind = eventKinds[fact.kind];
    if (kind === undefined) return;
    const { name } = fact;
    this.log.add({ kind, name, time: this.world.now, member: this.members.get(name) });
  }

  #emitOutput(output: UserOutput): void {
    if (this.world.trace.isOn) this.#trace('told', describeUserOutput(output));
    this.outputListeners.notify(output);
  }

  #answer(id: number, result: CommandResult): void {
    this.#process?.listener.answered(id, result);
    const pending = this.#commands.answer(id, result);
    if (pending === undefined) return this.world.fail(`${this.id}: command ${id} answered twice`);
    this.catalogueCopy.answered(id, result.ok);
    const outcome = result.ok ? 'done' : result.error.code;
    this.#trace('answered', `${pending.command.kind} ${outcome}`);
    // Delay the callback until this engine step has ended, because the callback may start another step.
    if (pending.done !== undefined) this.world.plan(pending.done);
  }

  #note(note: Note): void {
    this.#process?.listener.note(note);
    if (this.world.trace.isOn) this.world.trace.remark(this.world.now, this.id, note.text);
  }

  #arm(): void {
    const time = this.clock.timeOf(this.#running().deadline, this.world.now);
    if (time >= this.#wakeAt) return;
    this.#wakeAt = time;
    this.world.schedule({ kind: 'wake', node: this, epoch: this.#epoch, time });
  }

  #failOnProblem(): void {
    const problem = this.#checker?.problem ?? this.catalogueCopy.problem;
    if (problem !== undefined) this.world.fail(`${this.id}: ${problem}`);
  }

  #trace(action: string, detail: string): void {
    this.world.trace.add(this.world.now, this.id, action, detail);
  }
}
