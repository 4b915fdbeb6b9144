/**
 * Keeps the _narrow_ part of an owner's services within the limits of versions before 0.3.0. Version 0.1.0 rejects a
 * whole delta that exceeds its limits, and keeps showing outdated services. So the owner marks the entries beyond those
 * limits as _wide_. Wide entries travel in a field that old versions skip.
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

  /** Adds an entry to the count (1) or removes it (-1), if the entry is a narrow service. */
  count(entry: CatalogueEntry | undefined, by: 1 | -1): void {
    if (!isNarrow(entry)) return;
    this.#services += by;
    this.#bytes += by * entry.body.length;
  }

  /**
   * Whether the narrow part is within the limits at this version of the owner, including one more record of
   * `addedBytes`. The notice of wide entries counts as one service and one byte.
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
