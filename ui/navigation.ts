/** Follows the URL, and keeps the user's place: the position in the view, and the focus. */

import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';

import { linkWith, routeOf } from './route.ts';
import type { PageRoute } from './route.ts';

/** Where the user has left a view. The entry of the browser's history keeps it. */
interface Place {
  readonly top: number;
  /** The link that the user has followed: its target, and its position among the view's links to that target. */
  readonly href: string | null;
  readonly at: number;
}

/** Safari throws if a page replaces its URL more than 100 times in 30 s, which a typist can reach. */
const replaceGapMs = 400;

/** The URL of the current view, while the address bar does not show it yet. */
let unsaved: string | undefined;
let isPausing = false;
/** The place to which the page must go once its view has loaded. */
let wanted: Place | undefined;

/** Sets one query parameter without adding an entry to the browser's history. */
export function replaceQuery(route: PageRoute, name: string, value: string): void {
  unsaved = linkWith(route, name, value);
  if (!isPausing) saveUrl();
  dispatchEvent(new HashChangeEvent('hashchange'));
}

function saveUrl(): void {
  isPausing = unsaved !== undefined;
  if (unsaved === undefined) return;
  history.replaceState(null, '', unsaved);
  unsaved = undefined;
  setTimeout(saveUrl, replaceGapMs);
}

/** Lets Back return to where the user left a view. The browser cannot do that, because the view has to load first. */
export function keepPlaces(): void {
  history.scrollRestoration = 'manual';
  addEventListener('click', ({ target }) => savePlace(target), { capture: true });
  addEventListener('popstate', ({ state }) => {
    unsaved = undefined;
    wanted = (state as Place | null) ?? { top: 0, href: null, at: 0 }; // Only `savePlace` stores a state.
  });
  // A view that loads slowly must not take the user away from a place of their own choice.
  for (const type of ['keydown', 'pointerdown', 'wheel']) {
    addEventListener(type, () => (wanted = undefined), { capture: true });
  }
}

function savePlace(clicked: EventTarget | null): void {
  const link = clicked instanceof Element ? clicked.closest('main a') : null;
  const href = link?.getAttribute('href') ?? null;
  const place: Place = { top: scrollY, href, at: linksTo(href).findIndex((one) => one === link) };
  history.replaceState(place, '', unsaved);
  unsaved = undefined;
}

function linksTo(href: string | null): readonly HTMLElement[] {
  const links = [...document.querySelectorAll<HTMLElement>('main a')];
  return links.filter((link) => link.getAttribute('href') === href);
}

function goToWanted(): void {
  if (wanted === undefined) return;
  const { top, href, at } = wanted;
  scrollTo({ top });
  linksTo(href)[at]?.focus({ preventScroll: true });
  if (document.querySelector('[aria-busy]') === null) wanted = undefined;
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
    goToWanted();
    const loading = new MutationObserver(() => {
      goToWanted();
      if (wanted === undefined) loading.disconnect();
    });
    loading.observe(document.body, { childList: true, subtree: true });
    return () => loading.disconnect();
  }, [route, isLocked]);
}

function isFocusLost(): boolean {
  return document.activeElement === document.body;
}
