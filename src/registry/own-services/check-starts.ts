/** Decides how the checks of a service start after a client's edit. */

import type { CheckStart } from '../../checks/check-spec.ts';
import { checkIdOf } from '../options/check-ids.ts';
import type { NamedCheck, NamedService } from './registration-types.ts';
import { continuing } from './saved-service.ts';
import type { SavedService } from './saved-service.ts';

export interface ServiceEdit {
  readonly wanted: NamedService;
  /** The checks of `wanted` that the client has sent. The others are kept from before. */
  readonly sent: readonly NamedCheck[];
}

/**
 * `before` has the services that hold the id of the edited one, or that of a sent check. A check without a start keeps
 * running, or begins with its initial status if it is new.
 */
export function startsOf(
  before: readonly SavedService[],
  { wanted, sent }: ServiceEdit,
  now: number,
): CheckStart[] {
  const replaced = before.find(({ input }) => input.id === wanted.id);
  // Under another name, the service is a new one, and gets the state of the old one.
  const isRenamed = replaced !== undefined && replaced.input.service !== wanted.service;
  return wanted.checks.flatMap((check): CheckStart[] => {
    if (!sent.includes(check)) return isRenamed ? continuing(check, replaced, { now }) : [];
    for (const holder of before) {
      const earlier = holder.input.checks?.find(({ id }) => id === checkIdOf(check));
      if (earlier?.name === undefined) continue;
      const hasMoved = holder !== replaced || isRenamed || earlier.name !== check.name;
      if (hasMoved) return continuing(check, holder, { from: earlier.name });
      // The check keeps its status, but its TTL begins anew.
      if ('ttlMs' in check) return [{ name: check.name }];
    }
    return [];
  });
}
