/** The lifecycle of the local node. It runs the XState machine, and exposes the state that users see. */

import { BehaviorSubject } from 'rxjs';
import type { Observable } from 'rxjs';
import { createActor } from 'xstate';

import { localNodeMachine } from '../machines/local-machine.ts';
import type { LocalNodeEvent, LocalNodeState } from '../machines/local-machine.ts';
import { Deferred } from '../utils/deferred.ts';
import { FolkmootError } from '../model/error.ts';
import { currentAndChanges } from '../system/tasks/current-value.ts';

export class Lifecycle {
  readonly #actor = createActor(localNodeMachine);
  readonly #state = new BehaviorSubject<LocalNodeState>('starting');
  #error: FolkmootError | undefined;
  #hasLeft = false;
  /** All waits for a restart share this promise, so that `abortable` can free those that are aborted. */
  #restart: Deferred | undefined;

  constructor() {
    this.#actor.subscribe(({ value }) => {
      this.#hasLeft ||= value === 'left';
      if (value !== this.#state.value) this.#state.next(value);
      if (value === 'shutdown') this.#state.complete();
      if (value === 'restarting') return;
      this.#restart?.resolve();
      this.#restart = undefined;
    });
    this.#actor.start();
  }

  get state(): LocalNodeState {
    return this.#state.value;
  }

  get state$(): Observable<LocalNodeState> {
    return currentAndChanges(this.#state);
  }

  /** Whether the node has left the cluster gracefully. It stays `true` after shutdown. */
  get hasLeft(): boolean {
    return this.#hasLeft;
  }

  /** The error that ended the node. It is `undefined` while the node runs, and after a normal shutdown. */
  get error(): FolkmootError | undefined {
    return this.#error;
  }

  /** Sends an event to the state machine, unless the node is shut down. */
  send(event: LocalNodeEvent): void {
    if (this.state !== 'shutdown') this.#actor.send(event);
  }

  /** Ends the node because of an error. Only the first error is kept. */
  fail(type: 'name-lost' | 'worker-given-up', error: FolkmootError): void {
    if (this.state === 'shutdown') return;
    this.#error = error;
    this.#actor.send({ type, detail: error.message });
  }

  /** Waits until a restart of the worker thread is over. The node may have shut down by then. */
  settled(): Promise<void> {
    if (this.state !== 'restarting') return Promise.resolve();
    return (this.#restart ??= new Deferred()).promise;
  }

  /**
   * Throws unless the node accepts commands in its current state.
   *
   * @throws FolkmootError the error that ended the node, or `ERR_STATE`.
   */
  assertAlive(command: string): void {
    if (this.state === 'alive' || this.state === 'restarting') return;
    throw this.refusal(command);
  }

  /** The error for a command that cannot run: the error that ended the node, or `ERR_STATE`. */
  refusal(command: string): FolkmootError {
    if (this.#error !== undefined) return this.#error;
    const { state } = this;
    const message = `Cannot ${command}: ${stateTexts[state]}. Create a new node to come back.`;
    return new FolkmootError('ERR_STATE', message, { state });
  }
}

const stateTexts: Readonly<Record<LocalNodeState, string>> = {
  starting: 'the node is not up yet',
  alive: 'the node is alive',
  leaving: 'the node is leaving the cluster',
  left: 'the node has left the cluster',
  restarting: 'the thread of the node is being restarted',
  shutdown: 'the node is shut down',
};
