/** Runs a node's commands. Each command waits until the node can accept it, and rejects if the node shuts down. */

import type { Command } from '../core/input.ts';
import type { CommandValue } from '../core/output.ts';
import { Deferred } from '../utils/deferred.ts';
import type { FolkmootError } from '../model/error.ts';
import type { CommandListener, Runtime } from '../workers/runtime.ts';
import { abortable, admitSignal } from './abort.ts';
import type { Lifecycle } from './lifecycle.ts';

/** The methods by which the components of a node send commands to the engine. */
export type Commander = Pick<PendingCommands, 'admit' | 'run'> &
  Partial<Pick<PendingCommands, 'leaveSync'>>;

export class PendingCommands {
  readonly #runtime: Runtime;
  readonly #lifecycle: Lifecycle;
  readonly #rejects = new Set<(error: FolkmootError) => void>();
  #isReferenced = true;
  #holds = 0;

  constructor(runtime: Runtime, lifecycle: Lifecycle) {
    this.#runtime = runtime;
    this.#lifecycle = lifecycle;
  }

  /**
   * Resolves when the node can accept a command. It waits while the worker thread is restarting.
   *
   * @throws FolkmootError the error that ended the node, or `ERR_STATE`.
   */
  async admit(what: string, signal: AbortSignal | undefined): Promise<void> {
    const lifecycle = this.#lifecycle;
    admitSignal(signal);
    lifecycle.assertAlive(what);
    if (lifecycle.state === 'alive') return;
    await abortable(lifecycle.settled(), signal);
    lifecycle.assertAlive(what);
  }

  /** Sends a command to the engine, and keeps the process alive until the engine has answered. */
  async run<K extends Command['kind']>(
    command: Extract<Command, { kind: K }> & { readonly kind: K },
    listener?: CommandListener,
  ): Promise<Extract<CommandValue, { kind: K }>> {
    const value = await this.during(() => this.#runtime.command(command, listener));
    if (isOfKind(value, command.kind)) return value;
    throw new Error(`the runtime answered ${command.kind} with ${value.kind}`);
  }

  /** Runs `work`, and keeps the process alive until `work` has settled. Rejects if the node ends first. */
  async during<T>(work: () => Promise<T>): Promise<T> {
    const { promise: ended, reject } = new Deferred<never>();
    this.#rejects.add(reject);
    this.#runtime.ref();
    try {
      return await Promise.race([work(), ended]);
    } finally {
      this.#rejects.delete(reject);
      this.#settle();
    }
  }

  get leaveSync(): Runtime['leaveSync'] {
    return this.#runtime.leaveSync;
  }

  rejectAll(error: FolkmootError): void {
    for (const reject of this.#rejects) reject(error);
  }

  /** Sets whether the node keeps the process alive while no command is running. */
  reference(isReferenced: boolean): void {
    this.#isReferenced = isReferenced;
    if (isReferenced) this.#runtime.ref();
    else this.#settle();
  }

  /** Keeps the process alive until a matching call of `release`. */
  hold(): void {
    this.#holds += 1;
    this.#runtime.ref();
  }

  release(): void {
    this.#holds -= 1;
    this.#settle();
  }

  #settle(): void {
    const isWanted = this.#isReferenced || this.#holds > 0 || this.#rejects.size > 0;
    if (!isWanted) this.#runtime.unref();
  }
}

function isOfKind<K extends CommandValue['kind']>(
  value: CommandValue,
  kind: K,
): value is Extract<CommandValue, { kind: K }> {
  return value.kind === kind;
}
