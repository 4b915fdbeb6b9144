/**
 * Remembers where the user has left each entry of the browser's history. The entry itself cannot keep that: by the time
 * the page learns of Back or Forward, it can change only the next entry.
 */

export interface Place {
  /** The view's URL, from `#` on. */
  readonly hash: string;
  readonly top: number;
  /** The link that the user has followed: its target, and its position among the view's links to that target. */
  readonly link: { readonly href: string; readonly index: number } | undefined;
}

const placesKey = 'folkmoot-places';
/** Browsers keep no more entries than this in the history of a tab. */
const placesMax = 100;

export function loadPlace(entry: string): Place | undefined {
  return storedPlaces().get(entry);
}

export function storePlace(entry: string, place: Place): void {
  const places = storedPlaces();
  places.delete(entry);
  places.set(entry, place);
  sessionStorage.setItem(placesKey, JSON.stringify([...places].slice(-placesMax)));
}

function storedPlaces(): Map<string, Place> {
  const text = sessionStorage.getItem(placesKey) ?? '[]';
  return new Map(JSON.parse(text) as [string, Place][]); // Only `storePlace` writes it.
}
