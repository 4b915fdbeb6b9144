/**
 * The one place that puts the calls on this node's services in order. Calls for one id run one after the other. A
 * report overtakes the calls that cannot change its result, because a TTL would lapse behind a write that hangs.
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
    return this.#run(id, call, 0);
  }

  /** Queues a call that reports must wait for, such as one that starts or stops checks. */
  barrier<T>(id: string, call: () => Promise<T>): Promise<T> {
    return this.#run(id, call, 1);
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
    return this.#run(allIds, call, 1);
  }

  async #run<T>(id: string | typeof allIds, call: () => Promise<T>, barriers: 0 | 1): Promise<T> {
    const lane = this.#lanes.getOrInsert(id, { calls: 0, barriers: 0, tail: undefined });
    if (id !== allIds && lane.calls >= registrationCallsMax) {
      const message = `${registrationCallsMax} calls for the service ${id} are waiting already. Await them.`;
      throw new FolkmootError('ERR_OVERLOAD', message, { bound: 'registrationCallsMax' });
    }
    const ahead = id === allIds ? [...this.#lanes.values()] : [this.#lanes.get(allIds), lane];
    const earlier = ahead.flatMap((one) => one?.tail ?? []);
    const done = new Deferred();
    lane.tail = done.promise;
    lane.calls += 1;
    lane.barriers += barriers;
    try {
      for (const one of earlier) await one;
      return await call();
    } finally {
      lane.calls -= 1;
      lane.barriers -= barriers;
      if (lane.calls === 0) this.#lanes.delete(id);
      done.resolve();
    }
  }
}
