/**
 * Puts the calls on this node's services in order. Calls for one id run one after the other. A report overtakes the
 * calls that cannot change its result, because a TTL would lapse behind a write that hangs.
 *
 * | mode       | calls                                                      | why                                  |
 * | ---------- | ---------------------------------------------------------- | ------------------------------------ |
 * | `overtake` | a report                                                   | It must not wait for a write.        |
 * | `inOrder`  | a change of the mode or the record; the result of an alias | They leave the checks as they are.   |
 * | `barrier`  | a registration, a deregistration, a change of the checks   | A report needs the checks they make. |
 * |            | a report behind a barrier                                  | Reports keep their order.            |
 * | `alone`    | a start, a reload, an edit that takes from another service | They concern several ids.            |
 *
 * `register` first waits `inOrder` in a second queue, until the service that has its id has left. In the main queue, it
 * would block the drain and the deregistration of that service.
 */

import { Deferred } from '../../utils/deferred.ts';
import { errorCode } from '../../utils/error-message.ts';
import { FolkmootError } from '../../model/error.ts';

/** Maximum number of pending calls on one registration. Further calls fail with `ERR_OVERLOAD`. */
export const registrationCallsMax = 1_024;

/** The pending calls for one id. */
interface Lane {
  calls: number;
  barriers: number;
  /** Resolves when the last of them has ended. */
  tail: Promise<void> | undefined;
}

/** The lane of the calls that may change any service. */
const allIds = Symbol('all ids');

export class CallQueue {
  readonly #lanes = new Map<string | typeof allIds, Lane>();

  hasBarrier(id: string): boolean {
    return this.#lanes.has(allIds) || (this.#lanes.get(id)?.barriers ?? 0) > 0;
  }

  /** Queues a call that reports may overtake. If nothing is pending, the call begins at once. */
  inOrder<T>(id: string, call: () => Promise<T>): Promise<T> {
    return this.#run(id, call, { isBarrier: false });
  }

  /** Queues a call that reports must wait for, such as one that starts or stops checks. */
  barrier<T>(id: string, call: () => Promise<T>): Promise<T> {
    return this.#run(id, call, { isBarrier: true });
  }

  /** Makes a call at once. Later calls wait for it. If the registrar has lost the service, `retry` runs in order. */
  overtake<T>(id: string, call: () => Promise<T>, retry: () => Promise<T>): Promise<T> {
    const early = call();
    const queued = this.inOrder(id, () =>
      early.catch((error: unknown) => (errorCode(error) === 'ERR_STATE' ? retry() : early)),
    );
    return Promise.race([early.catch(() => queued), queued]);
  }

  /** Queues a call that may change any service. It is a barrier for all ids. */
  alone<T>(call: () => Promise<T>): Promise<T> {
    return this.#run(allIds, call, { isBarrier: true });
  }

  async #run<T>(
    id: string | typeof allIds,
    call: () => Promise<T>,
    { isBarrier }: { readonly isBarrier: boolean },
  ): Promise<T> {
    const lane = this.#lanes.getOrInsert(id, { calls: 0, barriers: 0, tail: undefined });
    if (id !== allIds && lane.calls >= registrationCallsMax) {
      const message = `${registrationCallsMax} calls for the service ${id} are waiting already. Await them.`;
      throw new FolkmootError('ERR_OVERLOAD', message, { bound: 'registrationCallsMax' });
    }
    const ahead = id === allIds ? [...this.#lanes.values()] : [this.#lanes.get(allIds), lane];
    const earlier = ahead.flatMap((other) => other?.tail ?? []);
    const done = new Deferred();
    lane.tail = done.promise;
    lane.calls += 1;
    if (isBarrier) lane.barriers += 1;
    try {
      for (const tail of earlier) await tail;
      return await call();
    } finally {
      lane.calls -= 1;
      if (isBarrier) lane.barriers -= 1;
      if (lane.calls === 0) this.#lanes.delete(id);
      done.resolve();
    }
  }
}
