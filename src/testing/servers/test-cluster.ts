/** Tests the user's own code by running it on a cluster of simulated servers. */

import { gossipPort } from '../../model/default-ports.ts';
import { errorMessage } from '../../model/error-message.ts';
import type { FolkmootNode } from '../../node/api.ts';
import { optionError } from '../../node/option-values.ts';
import { receiveBufferBytesDefault } from '../../node/profiles.ts';
import { Cluster } from '../cluster.ts';
import { ConvergenceCheck } from '../convergence.ts';
import { Faults } from '../faults.ts';
import { defaultConditions } from '../link.ts';
import type { LinkConditions } from '../link.ts';
import type { TraceMode } from '../trace.ts';
import { isPossible } from './fault.ts';
import type { Fault } from './fault.ts';
import { describeFault } from './fault-words.ts';
import { namesOf } from './names.ts';
import { Pump } from './pump.ts';
import type { Schedule } from './schedule.ts';
import { Server } from './server.ts';
import type { ServerAction, ServerCode } from './server.ts';
import type { ServerNodeOptions } from './server-options.ts';

const startWithinMs = 60_000;
const waitWithinMsDefault = 60_000;
const settleWithinMsDefault = 600_000;
const quietMsDefault = 10_000;
/** The interval between two checks of whether the servers agree on the members, in virtual ms. */
const compareEveryMs = 500;

export interface TestClusterOptions {
  /** A list of server names, or the number of servers. With a number, the servers are named `n1`, `n2`, … */
  readonly nodes: number | readonly string[];
  /** Determines all randomness: the same seed and code give the same run. Default 1. */
  readonly seed?: number;
  /** Options for `createNode`, or a function that takes a server's name and returns the options. Default: none. */
  readonly node?: ServerNodeOptions | ((name: string) => ServerNodeOptions);
  /** Whether each server joins the others by itself when it starts. Default true. */
  readonly join?: boolean;
  /** The network conditions while there is no fault. Default: 0.25 to 1 ms of latency, no loss. */
  readonly network?: Partial<LinkConditions>;
  /** How much of the protocol trace is kept. With `full`, `traceLines()` returns all of it. Default `off`. */
  readonly trace?: TraceMode;
}

export interface UntilOptions {
  /** Maximum time to wait, in virtual ms. After that time, the wait fails. Default 60,000. */
  readonly withinMs?: number;
  /** Describes the awaited condition in the error message. */
  readonly what?: string;
}

export interface SettleOptions {
  /** Maximum time to wait, in virtual ms. After that time, the wait fails. Default 600,000. */
  readonly withinMs?: number;
  /**
   * How long to keep running after the servers agree on the members, in virtual ms. This gives the servers' code time
   * to react. Default 10,000.
   */
  readonly quietMs?: number;
}

/**
 * Starts the servers, and lets time pass until they know each other. Each server has its own node and runs `code`.
 *
 * @throws FolkmootError `ERR_OPTION` for an invalid option. SimulationError if `code` throws or takes too long.
 */
export async function startCluster<App>(
  options: TestClusterOptions,
  code: ServerCode<App>,
): Promise<TestCluster<App>> {
  return TestCluster.start(options, code);
}

/** A simulated cluster whose servers run your own code. Create it with {@link startCluster}. */
export class TestCluster<App> {
  /**
   * Injects partitions, packet loss, delays, pauses and clock errors. Calling {@link settle} ends these faults, except
   * for clock errors.
   */
  readonly faults: Faults;
  readonly #cluster: Cluster;
  readonly #network: LinkConditions;
  readonly #servers = new Map<string, Server<App>>();
  readonly #convergence = new ConvergenceCheck();
  readonly #checks = new Set<() => void>();
  /** Maps each server's name to its IP address. */
  readonly #addresses = new Map<string, string>();
  readonly #pump: Pump;
  #crash: { readonly name: string; readonly error: unknown } | undefined;

  /** For internal use. Call {@link startCluster} instead. */
  static async start<App>(
    options: TestClusterOptions,
    code: ServerCode<App>,
  ): Promise<TestCluster<App>> {
    const cluster = new TestCluster(options, code);
    for (const server of cluster.#servers.values()) server.start();
    await cluster.#until(
      () => cluster.#unready() ?? (options.join === false ? undefined : cluster.#difference()),
      startWithinMs,
    );
    return cluster;
  }

  private constructor(options: TestClusterOptions, code: ServerCode<App>) {
    const { seed = 1, network = {}, trace = 'off' } = options;
    this.#network = { ...defaultConditions, ...network };
    this.#cluster = new Cluster({
      seed,
      network,
      compression: false,
      driver: 'draining',
      checks: 'none',
      trace,
      createEngine: undefined,
      bytes: false,
    });
    this.#pump = new Pump(this.#cluster, () => this.#codeHasRun());
    this.faults = new Faults(this.#cluster, (name) => this.#server(name).machine);
    for (const name of namesOf(options.nodes)) this.#add(name, options, code);
  }

  get seed(): number {
    return this.#cluster.seed;
  }

  /** Virtual milliseconds since the cluster began. */
  get now(): number {
    return this.#cluster.now;
  }

  /** The names of all servers, including those that are down. */
  get names(): readonly string[] {
    return [...this.#servers.keys()];
  }

  /**
   * The app of each running server, by server name. An app is the result of the function that you passed to
   * `startCluster`. You can read an app at any time. To make a server do something, use {@link call}.
   */
  get apps(): ReadonlyMap<string, App> {
    const ready = [...this.#servers.values()].filter(({ isReady }) => isReady);
    return new Map(ready.map((server) => [server.name, server.app]));
  }

  /** Returns a server's node, so that you can read its state. Throws `ERR_STATE` if the server is not running. */
  node(name: string): FolkmootNode {
    return this.#server(name).node;
  }

  isRunning(name: string): boolean {
    return this.#server(name).isRunning;
  }

  isPaused(name: string): boolean {
    return this.#server(name).machine.isPaused;
  }

  /**
   * Ends the process of a server, like `kill -9`. With `thread: true`, only the node's worker thread ends, and the node
   * restarts that thread. Throws `ERR_STATE` if the server is not running.
   */
  crash(name: string, options: { readonly thread?: boolean } = {}): void {
    this.#server(name).crash(options.thread === true);
  }

  /**
   * Starts a server that is down. A new process runs the server's code again. Throws `ERR_STATE` if the server is
   * already running.
   */
  restart(name: string): void {
    this.#server(name).start();
  }

  /**
   * Calls `work` in the process of a server, and lets time pass until `work` has finished.
   *
   * @throws the error of `work`; SimulationError if `work` takes too long; `ERR_STATE` if the server is not running.
   */
  async call<T>(
    name: string,
    work: (app: App, node: FolkmootNode) => T,
    options: UntilOptions = {},
  ): Promise<Awaited<T>> {
    const { app, node, process } = this.#server(name);
    const called = process.run(async () => work(app, node));
    return this.until(called, { what: `what ${name} was called for`, ...options });
  }

  /** Advances virtual time by `forMs` milliseconds. */
  async run(forMs: number): Promise<void> {
    await this.#pump.wait(this.now + forMs, () => false);
  }

  /**
   * Lets time pass until a promise is settled or a condition is true. The condition is checked whenever a server has
   * executed some code.
   *
   * @throws the promise's error if it rejects; SimulationError if the wait takes too long.
   */
  until(condition: () => boolean, options?: UntilOptions): Promise<void>;
  until<T>(promise: Promise<T>, options?: UntilOptions): Promise<Awaited<T>>;
  async until<T>(
    what: Promise<T> | (() => boolean),
    { withinMs = waitWithinMsDefault, what: name = 'what was waited for' }: UntilOptions = {},
  ): Promise<T | undefined> {
    let isSettled = false;
    const settled = (): void => {
      isSettled = true;
    };
    if (typeof what !== 'function') what.then(settled, settled);
    const isDone = typeof what === 'function' ? what : (): boolean => isSettled;
    await this.#pump.wait(this.now + withinMs, isDone);
    if (!isDone()) this.#cluster.fail(`${name} did not come within ${withinMs} virtual ms`);
    return typeof what === 'function' ? undefined : what;
  }

  /** Calls `check` whenever a server has executed some code. If `check` throws, the run ends with that error. */
  always(check: () => void): void {
    this.#checks.add(check);
  }

  /** Whether a fault is possible at the moment. */
  can(fault: Fault): boolean {
    const { network } = this.#cluster;
    const { lossRate, delay } = this.#network;
    const { conditions } = network;
    return isPossible(fault, {
      isRunning: (name) => this.isRunning(name),
      isPaused: (name) => this.isPaused(name),
      isCut: network.rules.some((rule) => rule.conditions.isBlocked === true),
      isDisturbed: conditions.lossRate !== lossRate || conditions.delay !== delay,
    });
  }

  /**
   * Applies the faults in order, and skips those that are impossible at that point. `actions` maps the action names in
   * the schedule to functions. These functions are called, but not awaited.
   */
  async play(
    { steps }: Pick<Schedule, 'steps'>,
    actions: Readonly<Record<string, ServerAction<App>>> = {},
  ): Promise<void> {
    for (const step of steps) {
      if (step.kind !== 'do' || actions[step.what] !== undefined) continue;
      throw optionError(
        'actions',
        Object.keys(actions),
        `Give a function for the action "${step.what}".`,
      );
    }
    this.#cluster.script = steps.map((step) => `  ${describeFault(step)}`).join('\n');
    for (const step of steps) {
      if (this.can(step)) await this.#apply(step, actions);
    }
  }

  /**
   * Ends all network faults and resumes all paused servers, but does not restart crashed servers. Then time passes
   * until the running servers agree on the members. After that, the servers' code gets some time to react.
   *
   * @throws SimulationError if the servers do not agree in time.
   */
  async settle({
    withinMs = settleWithinMsDefault,
    quietMs = quietMsDefault,
  }: SettleOptions = {}): Promise<void> {
    this.faults.clearLinks();
    this.faults.network(this.#network);
    for (const { name, machine } of this.#servers.values()) {
      if (machine.isPaused) this.faults.resume(name);
    }
    const end = this.now + withinMs;
    const difference = (): string | undefined => this.#unready() ?? this.#difference();
    do {
      await this.#until(difference, Math.max(0, end - this.now));
      await this.run(quietMs);
    } while (difference() !== undefined);
  }

  /** Fails the test with an error that includes the seed, the time and the trace. Use it for your own checks. */
  fail(summary: string): never {
    return this.#cluster.fail(summary);
  }

  /** The hash of everything that the protocol did. The same seed and code give the same hash. */
  traceHash(): string {
    return this.#cluster.trace.hash();
  }

  /** The trace of the protocol, oldest line first. Only `trace: 'full'` keeps all lines. */
  traceLines(): readonly string[] {
    return this.#cluster.trace.lines();
  }

  async #apply(fault: Fault, actions: Readonly<Record<string, ServerAction<App>>>): Promise<void> {
    const { faults } = this;
    switch (fault.kind) {
      case 'cut':
        return cut(faults, this.names, fault);
      case 'heal':
        return faults.heal();
      case 'disturb': {
        const { lossRate, delayMs: maxMs } = fault;
        return faults.network({ lossRate, delay: { kind: 'uniform', minMs: 0.25, maxMs } });
      }
      case 'calm':
        return faults.network(this.#network);
      case 'crash':
        return this.crash(fault.node);
      case 'restart':
        return this.restart(fault.node);
      case 'pause':
        return faults.pause(fault.node);
      case 'resume':
        return faults.resume(fault.node);
      case 'do': {
        const action = actions[fault.what];
        return action && this.#server(fault.node).do(action);
      }
      case 'pass':
        return this.run(fault.ms);
      default:
        return fault satisfies never;
    }
  }

  /** Lets time pass until `problem` returns `undefined`. */
  async #until(problem: () => string | undefined, withinMs: number): Promise<void> {
    const end = this.now + withinMs;
    for (;;) {
      await this.run(0);
      const found = problem();
      if (found === undefined) return;
      if (this.now >= end) this.#cluster.fail(`after ${withinMs} virtual ms ${found}`);
      await this.run(Math.min(compareEveryMs, end - this.now));
    }
  }

  #unready(): string | undefined {
    for (const { name, isRunning, isReady } of this.#servers.values()) {
      if (isRunning && !isReady) return `the code of ${name} has not returned`;
    }
    return undefined;
  }

  #difference(): string | undefined {
    return this.#convergence.difference(this.#cluster.nodes.values());
  }

  /** Fails the test if a server's code has thrown. Otherwise calls the functions that were registered with `always`. */
  #codeHasRun(): void {
    const crash = this.#crash;
    this.#crash = undefined;
    if (crash !== undefined) {
      const { name, error } = crash;
      const text = errorMessage(error);
      this.#cluster.fail(`the code of ${name} threw: ${text}`, error);
    }
    for (const check of this.#checks) check();
  }

  #server(name: string): Server<App> {
    const server = this.#servers.get(name);
    if (server !== undefined) return server;
    throw optionError('name', name, `Give one of ${this.names.join(', ')}.`);
  }

  #add(name: string, { node = {}, join = true }: TestClusterOptions, code: ServerCode<App>): void {
    const index = this.#servers.size + 1;
    const ip = `10.0.${index >> 8}.${index & 0xff}`;
    const machine = this.#cluster.add({
      id: name,
      security: { keyring: undefined, label: '' },
      clockOffsetMs: 0,
      receiveBufferBytes: receiveBufferBytesDefault,
      eventsKept: 0,
    });
    const server = new Server<App>({
      cluster: this.#cluster,
      machine,
      address: { ip, port: gossipPort },
      options: typeof node === 'function' ? node(name) : node,
      code,
      world: {
        lookUp: (host) => this.#addresses.get(host),
        running: () => this.#pump.running(),
      },
      others: () => this.names.filter((other) => other !== name),
      seed: join ? (tried) => this.#seedOf(name, tried) : undefined,
      crashed: (error) => {
        this.#crash ??= { name, error };
      },
    });
    this.#addresses.set(name, ip);
    this.#servers.set(name, server);
  }

  /** Picks another running server to join. Successive attempts pick different servers. */
  #seedOf(name: string, tried: number): string | undefined {
    const others = this.names.filter((other) => other !== name && this.isRunning(other));
    return others[tried % others.length];
  }
}

function cut(
  faults: Faults,
  names: readonly string[],
  { nodes, way }: Extract<Fault, { kind: 'cut' }>,
): void {
  const others = names.filter((name) => !nodes.includes(name));
  if (way === 'to') faults.partition(others, nodes, { isOneWay: true });
  else faults.partition(nodes, others, { isOneWay: way === 'from' });
}
