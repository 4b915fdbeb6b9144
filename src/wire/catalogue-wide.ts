/**
 * Splits a member's service changes into two lists, and joins them again. Every Folkmoot version reads the first list.
 * The second list has the "wide" entries, which are too large for versions before 0.3.0
 * (docs/internals/REGISTRY-PROTOCOL.md#wide-entries).
 */

import { wideVersion } from '../model/catalogue-message.ts';
import type { CatalogueEntry, OwnerDelta } from '../model/catalogue-message.ts';
import { reservedIdPrefix } from '../model/service.ts';

/**
 * A deliberately invalid entry that acts as a warning. Folkmoot versions before 0.3.0 do not see "wide" (very large)
 * entries. Those versions report the invalid entry as an unreadable service record, so users notice the problem.
 */
const notice: CatalogueEntry = {
  id: `${reservedIdPrefix}wide`,
  version: wideVersion,
  time: 0,
  body: Uint8Array.of(0xc0),
};

/**
 * Splits a member's service changes into two lists: normal entries and "wide" entries. A wide entry is too large for
 * Folkmoot before 0.3.0. Returns only one list if the member has never had a wide entry, or if `isNarrowed` is set.
 */
export function entryLists(delta: OwnerDelta): readonly (readonly CatalogueEntry[])[] {
  const { from, to, entries, isNarrowed = false } = delta;
  if (to < wideVersion || isNarrowed) return [entries];
  const narrow = from < wideVersion ? [notice] : [];
  const wide: CatalogueEntry[] = [];
  for (const entry of entries) {
    (entry.isWide === true ? wide : narrow).push(entry);
    // A node older than 0.3.0 reads only the `narrow` list. That node may still hold an earlier version of the wide
    // entry. So add a deletion to `narrow`, which makes that node drop the earlier version.
    if (entry.isWide === true && from > 0) narrow.push({ ...entry, body: null });
  }
  return [narrow.sort(byVersion), wide];
}

/** Reverses {@link entryLists}: merges the two lists into the original entries. */
export function joinedEntries(
  narrow: readonly CatalogueEntry[],
  wide: readonly CatalogueEntry[],
): CatalogueEntry[] {
  const wideVersions = new Set(wide.map(({ version }) => version));
  const isOwn = ({ id, version, body }: CatalogueEntry): boolean =>
    body === null ? !wideVersions.has(version) : id !== notice.id || version !== notice.version;
  const marked = wide.map((entry) => ({ ...entry, isWide: true }));
  return [...narrow.filter(isOwn), ...marked].sort(byVersion);
}

function byVersion(a: CatalogueEntry, b: CatalogueEntry): number {
  return a.version - b.version;
}
