/** One server of a test: a machine, and the processes that run on it one after another. */

import type { Address } from '../../model/address.ts';
import { FolkmootError } from '../../model/error.ts';
import type { FolkmootNode } from '../../node/api.ts';
import { startNode } from '../../node/running-node.ts';
import type { Cluster } from '../cluster.ts';
import { forkRandom } from '../fork-random.ts';
import type { SimulatedNode } from '../simulated-node.ts';
import { nodeInProcess } from './node-in-process.ts';
import { resolveServerOptions } from './server-options.ts';
import type { ServerNodeOptions } from './server-options.ts';
import { simulatedRuntime } from './simulated-runtime.ts';
import { VirtualProcess } from './virtual-process.ts';
import type { ProcessWorld } from './virtual-process.ts';

/** How long a server waits before its next attempt to join the cluster. */
const joinAgainMs = 5_000;

/** Start-up information for a server. The server's code gets it as the second argument, after the node. */
export interface ServerStart {
  /** The names of the other servers. `node.join` accepts these names as addresses. */
  readonly others: readonly string[];
  /** The number of times that this server was started before. */
  readonly restarts: number;
}

/** The code that a server runs. Its return value becomes the server's `app`. */
export type ServerCode<App> = (node: FolkmootNode, start: ServerStart) => App | Promise<App>;

/** An action that a server performs during a test. The test's schedule refers to the action by name. */
export type ServerAction<App> = (app: App, node: FolkmootNode) => unknown;

export interface ServerParts<App> {
  readonly cluster: Cluster;
  readonly machine: SimulatedNode;
  readonly address: Address;
  readonly options: ServerNodeOptions;
  readonly code: ServerCode<App>;
  /** The functions of `ProcessWorld` that all servers share. */
  readonly world: Pick<ProcessWorld, 'lookUp' | 'running'>;
  readonly others: () => readonly string[];
  /**
   * A function that returns the name of another server to join. `tried` is the number of earlier attempts. Without this
   * function, the server does not join the cluster automatically.
   */
  readonly seed: ((tried: number) => string | undefined) | undefined;
  readonly crashed: (error: unknown) => void;
}

/** One run of a server's process. `node` and `app` are missing until the start-up has created them. */
interface ServerProcess<App> {
  readonly process: VirtualProcess;
  node?: FolkmootNode;
  app?: { readonly value: App };
}

export class Server<App> {
  readonly #parts: ServerParts<App>;
  #current: ServerProcess<App> | undefined;
  #starts = 0;

  constructor(parts: ServerParts<App>) {
    this.#parts = parts;
  }

  get name(): string {
    return this.#parts.machine.id;
  }

  get machine(): SimulatedNode {
    return this.#parts.machine;
  }

  /** Whether the server's process is running or starting. */
  get isRunning(): boolean {
    return this.#current !== undefined && !this.#current.process.isOver;
  }

  /** Whether the server's code has returned a result. */
  get isReady(): boolean {
    return this.#current?.app !== undefined;
  }

  /** @throws FolkmootError `ERR_STATE` if the server is not running. */
  get process(): VirtualProcess {
    return this.#running().process;
  }

  /** @throws FolkmootError `ERR_STATE` if the server is not running, or its node has not started yet. */
  get node(): FolkmootNode {
    const { node } = this.#running();
    if (node === undefined) throw stateError(this.name, 'is not up yet');
    return node;
  }

  /** @throws FolkmootError `ERR_STATE` if the server is not running, or its code has not returned yet. */
  get app(): App {
    const { app } = this.#running();
    if (app === undefined) throw stateError(this.name, 'is not ready: its code has not returned');
    return app.value;
  }

  /** Starts the server's process. The process becomes ready only after some virtual time has passed. */
  start(): void {
    if (this.isRunning) throw stateError(this.name, 'runs');
    const { cluster, machine, crashed } = this.#parts;
    this.#starts += 1;
    machine.clock.forget(cluster.now);
    const random = forkRandom(cluster.seed, `process/${machine.id}/${this.#starts}`);
    const process = new VirtualProcess(this.#world(), random);
    const current: ServerProcess<App> = { process };
    this.#current = current;
    process.run(() => {
      this.#boot(current).catch(crashed);
    });
  }

  /** Kills the process without a graceful leave. With `isThreadOnly`, kills only the node's worker thread. */
  crash(isThreadOnly: boolean): void {
    const { process } = this.#running();
    const { cluster, machine } = this.#parts;
    if (machine.isUp) cluster.stopped(machine, isThreadOnly ? 'thread-lost' : 'crashed');
    if (isThreadOnly) return;
    process.end();
    this.#current = undefined;
  }

  /**
   * Starts an action in the server's process. The action is skipped if the server's code has not returned yet. An error
   * in the action fails the test.
   */
  do(action: ServerAction<App>): void {
    const { process, node, app } = this.#running();
    if (node === undefined || app === undefined) return;
    const done = process.run(async () => action(app.value, node));
    done.catch(this.#parts.crashed);
  }

  async #boot(current: ServerProcess<App>): Promise<void> {
    const { cluster, machine, address, options, code, others, seed } = this.#parts;
    const { process } = current;
    const resolved = resolveServerOptions(options, machine.id, address);
    const running = await startNode(resolved, simulatedRuntime({ cluster, machine, process }));
    const node = nodeInProcess(running, process);
    current.node = node;
    if (seed !== undefined) void joinAny(running, seed, process); // Never rejects.
    current.app = { value: await code(node, { others: others(), restarts: this.#starts - 1 }) };
  }

  #world(): ProcessWorld {
    const { cluster, machine, world, crashed } = this.#parts;
    return {
      ...world,
      now: () => cluster.now,
      isPaused: () => machine.isPaused,
      wallClock: () => machine.clock.wall(cluster.now),
      steadyClock: () => machine.clock.read(cluster.now),
      plan: (afterMs, run) => {
        cluster.schedule({ kind: 'plan', run, time: cluster.now + afterMs, sequence: 0 });
      },
      crashed,
    };
  }

  #running(): ServerProcess<App> {
    if (this.#current === undefined || this.#current.process.isOver) {
      throw stateError(this.name, 'does not run');
    }
    return this.#current;
  }
}

/** Joins the cluster. Tries the other servers in turn, and stops at the first successful join. */
async function joinAny(
  node: FolkmootNode,
  seed: (tried: number) => string | undefined,
  process: VirtualProcess,
): Promise<void> {
  for (let tried = 0; node.state === 'alive' || node.state === 'restarting'; tried += 1) {
    const name = seed(tried);
    if (name === undefined) return;
    try {
      await node.join([name]);
      return;
    } catch {
      await new Promise<void>((resolve) => {
        process.setTimer(resolve, joinAgainMs);
      });
    }
  }
}

function stateError(name: string, text: string): FolkmootError {
  return new FolkmootError('ERR_STATE', `${name} ${text}`, { name });
}
