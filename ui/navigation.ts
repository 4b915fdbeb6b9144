/** Follows the URL, and keeps the user's place: the position in the view, and the focus. */

import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';

import { loadPlace, storePlace } from './places.ts';
import type { Place } from './places.ts';
import { isSameRoute, linkWith, routeOf } from './route.ts';
import type { PageRoute } from './route.ts';

/** Safari throws if a page replaces its URL more than 100 times in 30 s, which a typist can reach. */
const replaceGapMs = 400;

/** The URL of the current view, while the address bar does not show it yet. */
let unsaved: string | undefined;
let isPausing = false;
/** The place to which the page must go once its view has loaded. */
let wanted: Place | undefined;
/** Identifies the current entry of the browser's history, which keeps this id as its state. */
let entry = '';
/** The URL of that entry. When Back is announced, `location` already has the next one. */
let entryHash = '';
let followed: Place['link'];

/** Sets one query parameter without adding an entry to the browser's history. */
export function replaceQuery(route: PageRoute, name: string, value: string): void {
  unsaved = linkWith(route, name, value);
  entryHash = unsaved;
  if (!isPausing) saveUrl();
  dispatchEvent(new HashChangeEvent('hashchange'));
}

function saveUrl(): void {
  isPausing = unsaved !== undefined;
  if (unsaved === undefined) return;
  history.replaceState(entry, '', unsaved);
  unsaved = undefined;
  setTimeout(saveUrl, replaceGapMs);
}

/**
 * Lets Back, Forward and a reload return to where the user left a view. The browser cannot do that, because the view has
 * to load first.
 */
export function keepPlaces(): void {
  history.scrollRestoration = 'manual';
  enter();
  addEventListener('click', ({ target }) => noteClick(target), { capture: true });
  addEventListener('pagehide', leave);
  addEventListener('popstate', () => {
    leave();
    enter();
  });
  // A view that loads slowly must not take the user away from a place of their own choice.
  for (const type of ['keydown', 'pointerdown', 'wheel']) {
    addEventListener(type, () => (wanted = undefined), { capture: true });
  }
}

function leave(): void {
  storePlace(entry, { top: scrollY, link: followed, ...wanted, hash: entryHash });
}

function enter(): void {
  entry = typeof history.state === 'string' ? history.state : String(Math.random());
  wanted = loadPlace(entry) ?? { hash: location.hash, top: 0, link: undefined };
  entryHash = wanted.hash;
  followed = wanted.link;
  unsaved = undefined;
  // The user may have left this entry before it had the end of the search.
  history.replaceState(entry, '', entryHash);
}

function noteClick(clicked: EventTarget | null): void {
  const link = clicked instanceof Element ? clicked.closest<HTMLElement>('main a') : null;
  const href = link?.getAttribute('href') ?? '';
  followed = link === null ? undefined : { href, index: linksTo(href).indexOf(link) };
}

function linksTo(href: string): readonly HTMLElement[] {
  const links = [...document.querySelectorAll<HTMLElement>('main a')];
  return links.filter((link) => link.getAttribute('href') === href);
}

function goToWanted(shown: PageRoute): void {
  // Just after Back, the view that the user has left can still change.
  if (wanted === undefined || !isSameRoute(shown, routeOf(wanted.hash))) return;
  const { top, link } = wanted;
  scrollTo({ top });
  if (link !== undefined) linksTo(link.href)[link.index]?.focus({ preventScroll: true });
  // The top needs no loaded view, and each further scroll would force a layout.
  const isReached = top === 0 && link === undefined;
  if (isReached || document.querySelector('[aria-busy]') === null) wanted = undefined;
}

export function useRoute(): PageRoute {
  const [hash, setHash] = useState(location.hash);
  useEffect(() => {
    const changed = (): void => setHash(unsaved ?? location.hash);
    addEventListener('hashchange', changed);
    changed();
    return () => removeEventListener('hashchange', changed);
  }, []);
  return useMemo(() => routeOf(hash), [hash]);
}

/** Sets the focus and the position after each rendering of the page. */
export function usePlace(route: PageRoute, isLocked: boolean): void {
  const path = route.path.join('/');
  const pathBefore = useRef<string>(undefined);
  const focused = document.activeElement;
  // A row loses the focus when a change moves it in its list.
  useLayoutEffect(() => {
    if (isFocusLost() && focused instanceof HTMLElement) focused.focus({ preventScroll: true });
  });
  // `useEffect` would run a frame later, and could take the focus from a user who is already typing.
  useLayoutEffect(() => {
    // Screen readers announce the heading of a view that the user's last step has replaced.
    if (pathBefore.current !== undefined && (pathBefore.current !== path || isFocusLost()))
      document.querySelector<HTMLElement>('main h1')?.focus({ preventScroll: true });
    pathBefore.current = path;
    goToWanted(route);
    const loading = new MutationObserver(() => {
      goToWanted(route);
      if (wanted === undefined) loading.disconnect();
    });
    loading.observe(document.body, { childList: true, subtree: true });
    return () => loading.disconnect();
  }, [route, isLocked]);
}

function isFocusLost(): boolean {
  return document.activeElement === document.body;
}
