/**
 * Delays a node's events while its first attempt to join is under way. Until then the node does not know the event
 * clock of its cluster, so it cannot give an event a Lamport time that all members will accept.
 */

import type { Observable } from 'rxjs';

import { Deferred } from '../../model/deferred.ts';
import { FolkmootError } from '../../model/error.ts';

/** Maximum number of events that wait for the first join. */
const eventsWaitingMax = 1_024;

export class FirstJoin {
  #attempt: Deferred | undefined;
  readonly #waiting: (() => void)[] = [];
  #hasCalledJoin = false;

  get isUnderWay(): boolean {
    return this.#attempt !== undefined;
  }

  /** Resolves when the waiting events are on their way to the engine. `undefined` if no event waits. */
  get drained(): Promise<void> | undefined {
    return this.#waiting.length > 0 ? this.#attempt?.promise : undefined;
  }

  begin(): void {
    this.#attempt ??= new Deferred();
  }

  end(): void {
    this.#attempt?.resolve();
    this.#attempt = undefined;
    for (const send of this.#waiting.splice(0)) send();
  }

  /**
   * Follows a call of `join` on a node that is alone. Only the first call delays events, so that a loop of retries does
   * not. Once a member has appeared, the other addresses get only `graceMs` to answer.
   */
  follow(joining: Promise<unknown>, status$: Observable<unknown>, graceMs: number): void {
    const isFirst = !this.#hasCalledJoin && !this.isUnderWay;
    this.#hasCalledJoin = true;
    if (isFirst) this.begin();
    let timer: NodeJS.Timeout | undefined;
    const subscription = status$.subscribe(() => {
      timer ??= setTimeout(() => this.end(), graceMs);
    });
    const settled = (): void => {
      subscription.unsubscribe();
      clearTimeout(timer);
      if (isFirst || timer !== undefined) this.end();
    };
    joining.then(settled, settled);
  }

  /** Calls `send` when the attempt ends, before any later event can overtake it. */
  async after<T>(send: () => Promise<T>): Promise<T> {
    if (this.#waiting.length >= eventsWaitingMax) {
      const message = `${eventsWaitingMax} events wait for the first join. Await them, or node.ready().`;
      throw new FolkmootError('ERR_OVERLOAD', message, { eventsWaitingMax });
    }
    return new Promise((resolve) => {
      this.#waiting.push(() => resolve(send()));
    });
  }
}
