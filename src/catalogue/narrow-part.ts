/**
 * Keeps an owner's services within what releases before 0.3.0 take. Commit 4aefce7 refuses a whole
 * delta that passes its limits, and would go on showing what it had. So the owner marks the entries
 * beyond these limits as _wide_, and they travel where those releases do not look.
 */

import type { CatalogueEntry } from '../model/catalogue-message.ts';
import type { NarrowLimits } from './settings.ts';

/** The default limits of releases before 0.3.0. */
export const narrowDefaults: NarrowLimits = {
  recordBytesMax: 1024,
  servicesPerNodeMax: 64,
  nodeBytesMax: 64 * 1024,
};

/** What matters of a service for its place. */
type Placed = Pick<CatalogueEntry, 'id' | 'body' | 'isWide'>;

/**
 * The ids of the services that have to be wide. Those that are narrow now stay so if they can.
 * `hasNotice`: whether the owner has been wide before in this epoch; the notice that says so takes
 * the place of one service, and one byte.
 */
export function wideIds(
  services: readonly Placed[],
  limits: NarrowLimits,
  hasNotice: boolean,
): ReadonlySet<string> {
  const wide = new Set<string>();
  let count = Number(hasNotice);
  let bytes = Number(hasNotice);
  for (const wasWide of [false, true]) {
    for (const { id, body, isWide = false } of services) {
      if (body === null || isWide !== wasWide) continue;
      const fits =
        body.length <= limits.recordBytesMax &&
        count < limits.servicesPerNodeMax &&
        bytes + body.length <= limits.nodeBytesMax;
      count += Number(fits);
      bytes += fits ? body.length : 0;
      if (!fits) wide.add(id);
    }
  }
  return wide.size > 0 && !hasNotice ? wideIds(services, limits, true) : wide;
}
