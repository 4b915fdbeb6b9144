/**
 * Keeps an owner's services readable for Folkmoot before 0.3.0, which has lower limits. Folkmoot 0.1.0 rejects a whole
 * delta that exceeds its limits, and keeps showing outdated services. So the owner splits its entries: the _narrow_
 * part fits the old limits, and the rest is _wide_. Wide entries are sent in a field that old releases skip.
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

/** Counts the services and bytes in the narrow part: those services of an owner that releases before 0.3.0 receive. */
export class NarrowPart {
  #services = 0;
  #bytes = 0;

  /** Adds an entry to the totals (`by` = 1) or subtracts it (`by` = -1). Ignores deletions and wide entries. */
  count(entry: CatalogueEntry | undefined, by: 1 | -1): void {
    if (!isNarrow(entry)) return;
    this.#services += by;
    this.#bytes += by * entry.body.length;
  }

  /**
   * Whether the services that old releases receive would stay within `limits` after adding a record of `addedBytes`. If
   * `version` allows wide entries, the marker entry that announces them counts as one service and one byte.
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
