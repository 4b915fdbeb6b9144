/** Brings back the service of a running server, after `deregisterCriticalAfterMs` has deregistered it. */

import type { NodeLogger } from '../../node/logger.ts';
import type { Registration } from '../api.ts';
import { systemClock } from '../clock.ts';

/** Tells whether a server is well enough to be registered again. Never rejects. */
export type IsWell = () => Promise<boolean>;

/** A registration that can outlast its expiry. */
export interface Returning extends Registration {
  /** While this is set, the service is registered again after an expiry, as soon as it is well. `deregister` unsets it. */
  isWell: IsWell | undefined;
}

/** The time between two questions to a server that is deregistered. */
const askEveryMs = 1_000;

/** Sets {@link Returning.isWell}, unless the registration comes from a mock registry. */
export function comeBackWhen(registration: Registration, isWell: IsWell): void {
  if ('isWell' in registration) registration.isWell = isWell;
}

/** Calls `comeBack` when the expired registration is well again, until that succeeds or the registry is closed. */
export function awaitRecovery(
  registration: Returning,
  comeBack: () => Promise<void>,
  isClosed: () => boolean,
  log: NodeLogger,
): void {
  if (registration.isWell === undefined) return;
  const ask = async (): Promise<void> => {
    if (isClosed()) return;
    try {
      if ((await registration.isWell?.()) === true) return await comeBack();
    } catch (error) {
      log.warn({ id: registration.id, err: error }, 'a service could not be registered again');
    }
    return awaitRecovery(registration, comeBack, isClosed, log);
  };
  systemClock.after(askEveryMs, () => void ask()); // Never rejects.
}
