/** Brings back the service of a running server, after `deregisterCriticalAfterMs` has deregistered it. */

import type { Registration } from '../api.ts';

/** Tells whether a server is well enough to be registered again. Never rejects. */
export type IsWell = () => Promise<boolean>;

/** A registration that can outlast its expiry. */
export interface Returning extends Registration {
  /** After each expiry, registers the service again as soon as `isWell` says so. `deregister` ends that. */
  comeBackWhen(isWell: IsWell): void;
}

/** The time between two questions to a server that is deregistered. */
export const comeBackMs = 1_000;

/** Calls {@link Returning.comeBackWhen}, unless the registration comes from a mock registry. */
export function comeBackWhen(registration: Registration, isWell: IsWell): void {
  (registration as Partial<Returning>).comeBackWhen?.(isWell);
}
