/**
 * Keeps an owner's services within what releases before 0.3.0 take. Commit 4aefce7 refuses a whole
 * delta that passes its limits, and would go on showing what it had. So the owner marks the entries
 * beyond these limits as _wide_, and they travel where those releases do not look.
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

/** The size of the narrow part of one owner's services. */
export class NarrowPart {
  #services = 0;
  #bytes = 0;

  /** Counts an entry in (1) or out (-1), if it is a narrow service. */
  count(entry: CatalogueEntry | undefined, by: 1 | -1): void {
    if (!isNarrow(entry)) return;
    this.#services += by;
    this.#bytes += by * entry.body.length;
  }

  /**
   * Whether it is within the limits at this version of the owner, also with a further record of
   * `addedBytes`. The notice of wide entries takes the place of one service, and one byte.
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

/** Whether an entry is a service that every release gets. */
export function isNarrow(
  entry: CatalogueEntry | undefined,
): entry is CatalogueEntry & { readonly body: Uint8Array } {
  return entry !== undefined && entry.body !== null && entry.isWide !== true;
}
