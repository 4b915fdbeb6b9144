/**
 * Runs a whole cluster in one process, with one seed and a virtual clock, so that every run can be repeated.
 *
 * Only sockets and timers are simulated. Each node is a real `Engine`. One queue, ordered by time and sequence number,
 * decides what happens next. Virtual time advances in multiples of 1/64 ms, to avoid rounding errors.
 *
 * Each node has its own random generators, seeded from the simulation's seed and the node's id. So a small change to a
 * scenario leaves most of the run unchanged. This makes it possible to reduce a failing scenario to a minimal one.
 *
 * The simulator uses no worker threads, because the order of events would depend on the host. It does not mock Node.js
 * APIs, because mocks give no control over the order of events. It does not model CPU time: to simulate a busy process,
 * a test pauses the node.
 *
 * With 1,000 nodes, the engines and the codec take 60 to 70% of the time, and the simulator takes under 7%. Each node
 * stores all other members. For clusters of 10,000 nodes, `evolve` may need a more compact way to store them.
 */

import { isMap } from '../utils/realms.ts';
import { bandwidthOf } from '../catalogue/bandwidth.ts';
import { catalogueDefaults } from '../catalogue/settings.ts';
import type { CatalogueLimits } from '../catalogue/settings.ts';
import type { Address } from '../model/addresses/address.ts';
import type { Command } from '../core/input.ts';
import type { EngineOptions, ProtocolTiming } from '../core/options.ts';
import { gossipPort } from '../model/addresses/default-ports.ts';
import { FolkmootError } from '../model/error.ts';
import type { Tags } from '../model/members/member.ts';
import { defaultLimits, profiles, receiveBufferBytesDefault } from '../node/options/profiles.ts';
import type { ProfileName } from '../node/options/profiles.ts';
import { refuseUnknown } from '../options/known-options.ts';
import { Keyring } from '../wire/keyring.ts';
import { packetOverhead } from '../wire/security.ts';
import type { Security } from '../wire/security.ts';
import type { PutServices } from './invariants/catalogue-checker.ts';
import { differenceOfCatalogues } from './invariants/catalogue-convergence.ts';
import { Cluster } from './cluster.ts';
import type { Traffic } from './cluster.ts';
import type { PendingCommand } from './nodes/command-table.ts';
import { ConvergenceCheck, isActive } from './invariants/convergence.ts';
import type { ConvergenceRules } from './invariants/convergence.ts';
import { Faults } from './faults.ts';
import { checkConditions } from './network/link.ts';
import type { NodeView } from './nodes/node-view.ts';
import { settledState } from './settled-cluster.ts';
import { synchronous } from './synchronous.ts';
import type { SimulatedNode } from './nodes/simulated-node.ts';
import {
  restartOptionNames,
  simulationOptionNames,
  startOptionNames,
} from './simulation-options.ts';
import type { RestartOptions, SimulationOptions, StartOptions } from './simulation-options.ts';

/** Default timeout when waiting for a condition, in virtual ms. */
const withinMsDefault = 60_000;
/** Default interval between two checks of a condition, in virtual ms. */
const everyMsDefault = 100;

/** How long a simulation runs for a condition, and how often it tests the condition. */
export interface WaitOptions {
  /** Virtual ms after which the wait fails. Default 60,000. */
  readonly withinMs?: number;
  /** Virtual ms between two checks of the condition. Default 100. */
  readonly everyMs?: number;
}

/**
 * Creates a simulation and starts `options.nodes` nodes, which join the first node. Time does not pass until `run` is
 * called. To test your own code, use `startCluster`.
 *
 * @example
 * ```ts
 * const simulation = createSimulation({ nodes: 100, seed: 7 });
 * simulation.runUntilConverged();
 * ```
 */
export function createSimulation(options: SimulationOptions = {}): Simulation {
  const simulation = new Simulation(options);
  simulation.startMany(options.nodes ?? 0);
  return simulation;
}

/** A simulated cluster of protocol engines, with a synchronous API. See {@link createSimulation}. */
export class Simulation {
  readonly #options: SimulationOptions;
  readonly #cluster: Cluster;
  readonly #convergence = new ConvergenceCheck();
  readonly #security: Security;
  /** Injects partitions, packet loss, pauses and clock errors. */
  readonly faults: Faults;
  #hostCount = 0;

  /** For internal use. Call {@link createSimulation} instead. */
  constructor(options: SimulationOptions) {
    refuseUnknown('', options, simulationOptionNames);
    checkConditions('network', options.network ?? {});
    this.#options = options;
    this.#security = securityOf(options.keys, options.label);
    this.#cluster = new Cluster({
      seed: options.seed ?? 1,
      network: options.network ?? {},
      compression: options.compression ?? false,
      driver: options.driver ?? 'draining',
      checks: options.checks ?? 'all',
      trace: options.trace ?? 'hash',
      createEngine: options.createEngine,
      bytes: options.bytes ?? isCheckedFully(options),
    });
    this.faults = new Faults(this.#cluster, (id) => this.#node(id));
  }

  get seed(): number {
    return this.#cluster.seed;
  }

  /** Virtual milliseconds since the simulation began. */
  get now(): number {
    return this.#cluster.now;
  }

  /** The number of packets, streams and timers handled so far. */
  get steps(): number {
    return this.#cluster.steps;
  }

  get traffic(): Traffic {
    return this.#cluster.traffic;
  }

  /** All nodes that were ever started, by id. */
  get nodes(): ReadonlyMap<string, NodeView> {
    return this.#cluster.nodes;
  }

  /** The nodes that are running, are not paused, and have not started to leave. */
  get liveNodes(): readonly NodeView[] {
    return [...this.#cluster.nodes.values()].filter(isActive);
  }

  /** Returns the node with this id. Throws `ERR_OPTION` if there is no such node. */
  node(id: string): NodeView {
    return this.#node(id);
  }

  /** Starts a new node. Throws `ERR_OPTION` if its id is taken. */
  start(options: StartOptions = {}): NodeView {
    refuseUnknown('', options, startOptionNames);
    const { node, engine } = this.#add(options);
    this.#boot(node, engine);
    this.#openRegistryIfWanted(node.id, options);
    if (options.via !== undefined) this.join(node.id, options.via);
    return node;
  }

  /** Starts nodes that already know each other. No joins are needed, which saves time and a lot of memory. */
  startSettled(count: number): void {
    const added = Array.from({ length: count }, () => this.#add({}));
    const engines = added.map(({ engine }) => engine);
    const resume = settledState(engines, added[0]?.node.clock.read(this.now) ?? 0);
    for (const { node, engine } of added) this.#boot(node, { ...engine, resume });
    for (const { node } of added) this.#openRegistryIfWanted(node.id, {});
  }

  /**
   * Starts `count` nodes that join the node `via` (default: the simulation's first node). By default, all start
   * immediately. With `everyMs`, they start one after another at that interval while the simulation runs.
   */
  startMany(
    count: number,
    options: { readonly via?: string; readonly everyMs?: number } = {},
  ): void {
    refuseUnknown('', options, ['via', 'everyMs']);
    const everyMs = options.everyMs ?? 0;
    for (let index = 0; index < count; index += 1) {
      const begin = (): void => {
        const [first] = this.#cluster.nodes.keys();
        const via = options.via ?? first;
        this.start(via === undefined ? {} : { via: [via] });
      };
      if (everyMs === 0) begin();
      else this.at(index * everyMs, begin);
    }
  }

  /** Starts a stopped node again. Throws `ERR_STATE` if the node is already running. */
  restart(id: string, options: RestartOptions = {}): void {
    refuseUnknown('', options, restartOptionNames);
    const node = this.#node(id);
    const before = node.options;
    if (node.isUp || before === undefined) throw stateError(id, 'up');
    const { resume: _resume, catalogue: _catalogue, ...rest } = before;
    const hasMemory = options.memory === 'checkpoint';
    const resume = hasMemory ? { resume: node.checkpoint() } : {};
    const side = node.catalogueCopy;
    const taken = hasMemory ? side.resuming(options.without) : side.forget();
    this.#boot(node, {
      ...rest,
      ...resume,
      ...(taken === undefined ? {} : { catalogue: taken.start }),
      advertise: {
        ip: options.ip ?? before.advertise.ip,
        port: options.port ?? before.advertise.port,
      },
      tags: options.tags === undefined ? before.tags : tagsOf(options.tags),
    });
    if (taken !== undefined) this.#put(id, taken.services);
    else if (side.limits !== undefined) this.openRegistry(id, side.limits);
    if (options.via !== undefined) this.join(id, options.via);
  }

  /** Makes the node `id` join the nodes whose ids are in `via`. */
  join(
    id: string,
    via: readonly string[],
    options: { readonly ignoreOld?: boolean } = {},
  ): PendingCommand {
    refuseUnknown('', options, ['ignoreOld']);
    const targets = via.map((other): Address => this.#node(other).address);
    const ignoreOld = options.ignoreOld ?? false;
    return this.#running(id).command({ kind: 'join', targets, ignoreOld });
  }

  /** Makes a node leave the cluster. Its process then ends, unless `stay` is set. */
  leave(id: string, options: { readonly stay?: boolean } = {}): PendingCommand {
    refuseUnknown('', options, ['stay']);
    const node = this.#running(id);
    const { epoch } = node;
    const done = (): void => {
      if (node.isUp && node.epoch === epoch) this.#cluster.stopped(node, 'stopped');
    };
    return node.command({ kind: 'leave' }, options.stay === true ? undefined : done);
  }

  /** Makes node `id` declare that member `name` has left. With `prune`, all nodes also remove that member. */
  forceLeave(id: string, name: string, options: { readonly prune?: boolean } = {}): PendingCommand {
    refuseUnknown('', options, ['prune']);
    const prune = options.prune ?? false;
    return this.#running(id).command({ kind: 'force-leave', name, prune });
  }

  /** Replaces all tags of a node. */
  setTags(id: string, tags: Exclude<StartOptions['tags'], undefined>): PendingCommand {
    return this.#running(id).command({ kind: 'set-tags', tags: tagsOf(tags) });
  }

  /** Opens the registry of a node. The node then exchanges service records with other nodes. */
  openRegistry(id: string, limits: Partial<CatalogueLimits> = {}): PendingCommand {
    const node = this.#running(id);
    const wallMs = node.clock.wall(this.now);
    const start = node.catalogueCopy.opening(
      { ...catalogueDefaults, ...limits, ...bandwidthOf(limits) },
      wallMs,
    );
    return node.command({ kind: 'open-catalogue', start });
  }

  /**
   * Registers several services of a node at once. Each key of `services` is a service id, and each value is an
   * arbitrary string. The cluster replicates these strings, but does not interpret them.
   */
  register(id: string, services: Readonly<Record<string, string>>): PendingCommand {
    const encoder = new TextEncoder();
    const put = Object.entries(services).map(([service, text]) => {
      return { id: service, body: encoder.encode(text) };
    });
    return this.#put(id, put);
  }

  deregister(id: string, services: readonly string[]): PendingCommand {
    return this.#put(
      id,
      services.map((service) => ({ id: service, body: null })),
    );
  }

  /** Sends a raw engine command to the node `id`. The result contains the command's id, for use in later commands. */
  command(id: string, command: Command): PendingCommand {
    return this.#running(id).command(command);
  }

  /**
   * Ends a node's process abruptly. The node does not announce that it leaves the cluster.
   *
   * With `host: true`, the machine dies too, so connections to the machine time out instead of being refused.
   * With `thread: true`, only the engine's thread dies. The thread stays dead until {@link restart} is called.
   */
  crash(id: string, options: { readonly host?: boolean; readonly thread?: boolean } = {}): void {
    refuseUnknown('', options, ['host', 'thread']);
    const node = this.#running(id);
    const reason = options.thread === true ? 'thread-lost' : 'crashed';
    this.#cluster.stopped(node, options.host === true ? 'host-down' : reason);
  }

  /** Calls `run` after `afterMs` virtual ms, between two steps of the simulation. */
  at(afterMs: number, run: () => void): void {
    const time = this.now + Math.max(0, afterMs);
    this.#cluster.schedule({ kind: 'plan', run, time });
  }

  /** Lets `forMs` virtual ms pass. Throws {@link SimulationError} if an invariant is violated. */
  run(forMs: number): void {
    this.#cluster.runTo(this.now + forMs);
  }

  /**
   * Advances time until `isDone` returns `true`, and returns the virtual ms that passed. On timeout, throws a
   * {@link SimulationError}. The option `what` describes the condition in that error's message.
   */
  runUntil(isDone: () => boolean, options: WaitOptions & { readonly what?: string } = {}): number {
    refuseUnknown('', options, ['withinMs', 'everyMs', 'what']);
    const holds = synchronous('runUntil', isDone);
    const begin = this.now;
    const end = begin + (options.withinMs ?? withinMsDefault);
    const everyMs = options.everyMs ?? everyMsDefault;
    while (!holds()) {
      if (this.now >= end)
        this.#fail(`${options.what ?? 'the condition'} did not come true`, begin);
      this.#cluster.runTo(Math.min(end, this.now + everyMs));
    }
    return this.now - begin;
  }

  /** Lets time pass until all live nodes see the same cluster. Returns the virtual ms that passed. */
  runUntilConverged(options: WaitOptions & Partial<ConvergenceRules> = {}): number {
    refuseUnknown('', options, ['withinMs', 'everyMs', 'gone']);
    const begin = this.now;
    const end = begin + (options.withinMs ?? withinMsDefault);
    const rules = { gone: options.gone ?? 'not-alive' } as const;
    for (;;) {
      const difference = this.difference(rules);
      if (difference === undefined) return this.now - begin;
      if (this.now >= end) this.#fail(`not converged: ${difference}`, begin);
      this.#cluster.runTo(Math.min(end, this.now + (options.everyMs ?? everyMsDefault)));
    }
  }

  /**
   * Advances time until every live node with a service registry knows exactly the services that the other nodes offer.
   * Returns the virtual ms that passed.
   */
  runUntilCataloguesConverged(options: WaitOptions = {}): number {
    refuseUnknown('', options, ['withinMs', 'everyMs']);
    const begin = this.now;
    const end = begin + (options.withinMs ?? withinMsDefault);
    for (;;) {
      const difference = this.catalogueDifference();
      if (difference === undefined) return this.now - begin;
      if (this.now >= end) this.#fail(`catalogues have not converged: ${difference}`, begin);
      this.#cluster.runTo(Math.min(end, this.now + (options.everyMs ?? everyMsDefault)));
    }
  }

  /** Describes one difference between the service catalogues of the live nodes; `undefined` if there is none. */
  catalogueDifference(): string | undefined {
    return differenceOfCatalogues(this.#cluster.nodes.values());
  }

  /** Describes one difference between the member lists of the live nodes; `undefined` if there is none. */
  difference(rules?: ConvergenceRules): string | undefined {
    refuseUnknown('', rules ?? {}, ['gone']);
    return this.#convergence.difference(this.#cluster.nodes.values(), rules);
  }

  /** Throws a {@link SimulationError} unless all live nodes see the same cluster. */
  assertConverged(rules?: ConvergenceRules): void {
    const difference = this.difference(rules);
    if (difference !== undefined) this.#cluster.fail(`not converged: ${difference}`);
  }

  /** Runs every invariant check on every node, including the checks that normally run only at intervals. */
  checkAll(): void {
    for (const node of this.#cluster.nodes.values()) node.checkAll();
  }

  /** The hash of everything that happened. The same seed and code give the same hash. Throws as `traceLines` does. */
  traceHash(): string {
    return this.#cluster.trace.hash();
  }

  /**
   * The latest lines of the trace, oldest first. With `trace: 'full'`, the simulation keeps up to 200,000 lines. The
   * other modes keep far fewer lines. Throws `ERR_STATE` with `trace: 'off'`.
   */
  traceLines(): readonly string[] {
    this.#cluster.trace.assertOn();
    return this.#cluster.trace.lines();
  }

  /** Fails the test with an error that includes the seed, the time and the trace. Useful for custom assertions. */
  fail(summary: string): never {
    return this.#cluster.fail(summary);
  }

  /** Sets the text of the running scenario, so that error messages can include it. */
  set script(script: string) {
    this.#cluster.script = script;
  }

  /** Adds a node without starting it. Returns the node and the options for its engine. */
  #add(options: StartOptions): { node: SimulatedNode; engine: EngineOptions } {
    const count = this.#cluster.nodes.size;
    const id = options.id ?? options.name ?? `n${count + 1}`;
    if (this.#cluster.nodes.has(id)) throw optionError('id', id, 'is taken');
    const node = this.#cluster.add({
      id,
      security: this.#securityFor(options),
      clockOffsetMs: options.clockOffsetMs ?? 0,
      receiveBufferBytes: this.#options.receiveBufferBytes ?? receiveBufferBytesDefault,
      eventsKept: this.#options.eventsKept ?? 1_000,
    });
    const advertise = { ip: options.ip ?? this.#nextIp(), port: options.port ?? gossipPort };
    const engine = {
      ...timingOf(this.#options.profile),
      ...timingChanges(options.profile),
      ...defaultLimits,
      ...this.#options.limits,
      ...options.limits,
      packetOverheadBytes: packetOverhead(node.security),
      name: options.name ?? id,
      advertise,
      tags: tagsOf(options.tags),
      consults: { merge: false, alive: false, timeoutMs: 1_000, acceptOnTimeout: true },
    };
    return { node, engine };
  }

  #openRegistryIfWanted(id: string, options: StartOptions): void {
    const registry = options.registry ?? this.#options.registry ?? false;
    if (registry !== false) this.openRegistry(id, registry === true ? {} : registry);
  }

  /**
   * Returns a node's keys and label. All nodes without keys and with the default label share one `Security` object. The
   * shared object lets those nodes share decoded packets.
   */
  #securityFor({ keys, label }: StartOptions): Security {
    if (keys === undefined && label === undefined && this.#security.keyring === undefined) {
      return this.#security;
    }
    return securityOf(keys ?? this.#options.keys, label ?? this.#options.label);
  }

  #put(id: string, services: PutServices): PendingCommand {
    return this.#running(id).command({ kind: 'put-services', services, awaitSpread: false });
  }

  #boot(node: SimulatedNode, options: EngineOptions): void {
    this.#cluster.locate(node, options.advertise.ip);
    node.start(options);
  }

  #node(id: string): SimulatedNode {
    const node = this.#cluster.nodes.get(id);
    if (node === undefined) throw optionError('id', id, 'is not a node of this simulation');
    return node;
  }

  #running(id: string): SimulatedNode {
    const node = this.#node(id);
    if (!node.isUp) throw stateError(id, 'down');
    return node;
  }

  #nextIp(): string {
    this.#hostCount += 1;
    const count = this.#hostCount;
    return `10.${count >> 16}.${(count >> 8) & 0xff}.${count & 0xff}`;
  }

  #fail(summary: string, begin: number): never {
    return this.#cluster.fail(`${summary} within ${this.now - begin} ms`);
  }
}

function timingOf(profile: ProfileName | Partial<ProtocolTiming> | undefined): ProtocolTiming {
  return { ...profiles.lan, ...timingChanges(profile) };
}

function timingChanges(
  profile: ProfileName | Partial<ProtocolTiming> | undefined,
): Partial<ProtocolTiming> {
  return typeof profile === 'string' ? profiles[profile] : (profile ?? {});
}

function securityOf(keys: readonly Uint8Array[] | undefined, label: string | undefined): Security {
  const keyring = keys === undefined || keys.length === 0 ? undefined : new Keyring(keys);
  return { keyring, label: label ?? '' };
}

function tagsOf(tags: StartOptions['tags']): Tags {
  if (tags === undefined) return new Map();
  return isMap(tags) ? tags : new Map(Object.entries(tags));
}

function optionError(option: string, value: string, text: string): FolkmootError {
  return new FolkmootError('ERR_OPTION', `${option} ${value} ${text}`, { option, value });
}

function stateError(id: string, state: 'up' | 'down'): FolkmootError {
  const text = state === 'up' ? 'runs' : 'does not run';
  return new FolkmootError('ERR_STATE', `${id} ${text}`, { state, id });
}

/** The default of the option `bytes`. Full checks need encoded packets, and a custom engine might need them too. */
function isCheckedFully({ checks = 'all', createEngine }: SimulationOptions): boolean {
  return checks === 'all' || createEngine !== undefined;
}
