/**
 * Runs the calls of one registration in order. A report overtakes the calls that cannot change its result, because a
 * TTL would lapse while it waits for a write that hangs.
 */

import { errorCode } from '../../utils/error-message.ts';
import { FolkmootError } from '../../model/error.ts';
import { Semaphore } from '../../system/tasks/semaphore.ts';

/** Maximum number of pending calls on one registration. Further calls fail with `ERR_OVERLOAD`. */
export const registrationCallsMax = 1_024;

export class RegistrationCalls {
  readonly name: string;
  readonly #queue: Semaphore;
  #barriers = 0;

  constructor(name: string) {
    this.name = name;
    this.#queue = new Semaphore(1, (waiting) => {
      if (waiting + 1 < registrationCallsMax) return;
      const message = `${registrationCallsMax} calls for ${name} are waiting already. Await them.`;
      throw new FolkmootError('ERR_OVERLOAD', message, { bound: 'registrationCallsMax' });
    });
  }

  get hasBarrier(): boolean {
    return this.#barriers > 0;
  }

  /** Queues a call that reports may overtake. */
  inOrder<T>(call: () => Promise<T>): Promise<T> {
    return this.#queue.run(call);
  }

  /** Queues a call that reports must wait for, such as one that starts or stops checks. */
  async barrier<T>(call: () => Promise<T>): Promise<T> {
    this.#barriers += 1;
    try {
      return await this.inOrder(call);
    } finally {
      this.#barriers -= 1;
    }
  }

  /** Makes a call at once. Later calls wait for it. If the registrar has lost the service, `retry` runs in order. */
  overtake<T>(call: () => Promise<T>, retry: () => Promise<T>): Promise<T> {
    const early = call();
    const queued = this.inOrder(() =>
      early.catch((error: unknown) => (errorCode(error) === 'ERR_STATE' ? retry() : early)),
    );
    return Promise.race([early.catch(() => queued), queued]);
  }
}

export function deregisteredError(call: string, name: string): FolkmootError {
  const message = `Cannot ${call} ${name}: it is deregistered. Register it again.`;
  return new FolkmootError('ERR_STATE', message, { state: 'deregistered' });
}

/** A rejection handler for a call that has nothing left to do if an earlier call has deregistered the service. */
export function ignoreDeregistered(error: unknown): undefined {
  if (FolkmootError.is(error) && error.details['state'] === 'deregistered') return undefined;
  throw error;
}
