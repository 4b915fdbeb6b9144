/**
 * Keeps a member's services readable for Folkmoot before 0.3.0, which has lower size limits. Folkmoot 0.1.0 rejects a
 * whole update that exceeds its limits. So each member splits its services in two. The _narrow_ part fits the old
 * limits. The _wide_ part is the rest, and is sent in a field that old releases ignore.
 */

import { wideVersion } from '../model/catalogue-message.ts';
import type { CatalogueEntry } from '../model/catalogue-message.ts';
import type { NarrowLimits } from './settings.ts';

/** The default limits of releases before 0.3.0. */
export const narrowDefaults: NarrowLimits = {
  recordBytesMax: 1024,
  servicesPerNodeMax: 64,
  nodeBytesMax: 64 * 1024,
};

/** Counts a member's narrow services and their bytes. A service is narrow if releases before 0.3.0 can read it. */
export class NarrowPart {
  #services = 0;
  #bytes = 0;

  /** Adds a narrow service to the totals (`by` is 1) or subtracts it (`by` is -1). Ignores all other entries. */
  count(entry: CatalogueEntry | undefined, by: 1 | -1): void {
    if (!isNarrow(entry)) return;
    this.#services += by;
    this.#bytes += by * entry.body.length;
  }

  /**
   * Whether the narrow services fit `limits`. If `addedBytes` is given, a new record of that size must also fit.
   * If `version` has reached `wideVersion`, the method reserves room for a one-byte warning to old releases.
   */
  fits(limits: NarrowLimits, version: number, addedBytes?: number): boolean {
    const notice = Number(version >= wideVersion);
    const services = this.#services + notice + Number(addedBytes !== undefined);
    const bytes = addedBytes ?? 0;
    return (
      bytes <= limits.recordBytesMax &&
      services <= limits.servicesPerNodeMax &&
      this.#bytes + notice + bytes <= limits.nodeBytesMax
    );
  }
}

/** Whether an entry is a service that all Folkmoot releases receive, including those before 0.3.0. */
export function isNarrow(
  entry: CatalogueEntry | undefined,
): entry is CatalogueEntry & { readonly body: Uint8Array } {
  return entry !== undefined && entry.body !== null && entry.isWide !== true;
}
