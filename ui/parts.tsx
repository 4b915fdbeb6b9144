/** Components and helpers that several views share. */

import type { ComponentChildren, JSX } from 'preact';

import type { ShownNode } from '../src/ports/ui/protocol.ts';
import { replaceQuery } from './navigation.ts';
import { linkTo } from './route.ts';
import type { PageRoute } from './route.ts';
import { whenText } from './time.ts';
import type { Loaded } from './use-answer.ts';

/** The colour and symbol of each status. The symbols are for users who cannot tell the colours apart. */
const tones: Readonly<Record<string, readonly [tone: string, sign: string]>> = {
  passing: ['good', '●'],
  alive: ['good', '●'],
  warning: ['warn', '▲'],
  degraded: ['warn', '▲'],
  suspect: ['warn', '▲'],
  leaving: ['idle', '○'],
  left: ['idle', '○'],
  none: ['idle', '○'],
  draining: ['idle', '○'],
  maintenance: ['idle', '○'],
  critical: ['bad', '■'],
  down: ['bad', '■'],
  failed: ['bad', '■'],
  'no-holder': ['bad', '■'],
  'under-replicated': ['warn', '▲'],
  stuck: ['warn', '▲'],
};

interface MarkProps {
  readonly is: string;
  /** The status whose colour and symbol it gets, if its own would mislead: `maintenance` for a planned outage. */
  readonly like?: string | undefined;
}

export function Mark({ is, like = is }: MarkProps): JSX.Element {
  const [tone, sign] = tones[like] ?? ['idle', '○'];
  return (
    <span class={`mark ${tone}`}>
      <span aria-hidden="true">{sign}</span> {is}
    </span>
  );
}

/** The words in the search box, in lower case. */
export function wordsOf({ query }: PageRoute): readonly string[] {
  return (query.get('q') ?? '').toLowerCase().split(/\s+/).filter(Boolean);
}

/** Returns the items whose text contains all the words. `textOf` must return all that the item's row shows. */
export function search<T>(
  items: readonly T[],
  words: readonly string[],
  textOf: (item: T) => string,
): readonly T[] {
  if (words.length === 0) return items;
  return items.filter((item) => {
    const text = textOf(item).toLowerCase();
    return words.every((word) => text.includes(word));
  });
}

/** Says that no summary matches, and what the search could not read: a summary counts its further problems as `3 more`. */
export function noMatchText(
  kind: string,
  summaries: readonly { readonly trouble: string }[],
): string {
  const isAnyCut = summaries.some(({ trouble }) => /; \d+ more/.test(trouble));
  const scope = isAnyCut ? ` It reads only the two worst problems of each ${kind}.` : '';
  return `No ${kind} matches the search.${scope}`;
}

interface SearchProps {
  readonly route: PageRoute;
  readonly label: string;
}

export function Search({ route, label }: SearchProps): JSX.Element {
  return (
    <input
      type="search"
      class="search"
      aria-label={label}
      placeholder={label}
      title="Press / to search"
      aria-keyshortcuts="/"
      value={route.query.get('q') ?? ''}
      onInput={({ currentTarget }) => replaceQuery(route, 'q', currentTarget.value)}
      autocomplete="off"
      spellcheck={false}
    />
  );
}

/** The number of rows rendered at first, and added by each click on "Show more". */
const rowsMax = 200;

/** How many rows of each list the view shows. */
export function rowsOf({ query }: PageRoute): number {
  return Math.max(rowsMax, Math.floor(Number(query.get('rows'))) || 0);
}

interface MoreProps {
  readonly route: PageRoute;
  /** The length of the whole list. Its first rows stand right before the button. */
  readonly total: number;
}

export function More({ route, total }: MoreProps): JSX.Element | null {
  const shown = rowsOf(route);
  if (total <= shown) return null;
  const showMore = (button: HTMLElement): void => {
    // The button moves away or disappears, so the keyboard goes on from the last row.
    const list = button.previousElementSibling;
    const last =
      list?.querySelector<HTMLElement>('tbody > tr:last-child, .steps > li:last-child') ??
      document.querySelector<HTMLElement>('main h1');
    last?.setAttribute('tabindex', '-1');
    last?.focus();
    replaceQuery(route, 'rows', String(shown + rowsMax));
  };
  return (
    <button type="button" class="more" onClick={({ currentTarget }) => showMore(currentTarget)}>
      Show {Math.min(rowsMax, total - shown)} more of {countText(total)}
    </button>
  );
}

interface RowsProps<T> {
  readonly route: PageRoute;
  readonly items: readonly T[];
  readonly columns: readonly string[];
  readonly caption: string;
  /** Shown instead of an empty table. */
  readonly none: ComponentChildren;
  readonly row: (item: T) => ComponentChildren;
}

/** A table that renders only its first rows until the user asks for more, so it stays fast with thousands. */
export function Rows<T>({ route, items, columns, caption, none, row }: RowsProps<T>): JSX.Element {
  if (items.length === 0) return <p class="none">{none}</p>;
  return (
    <>
      <table>
        <caption class="unseen">{caption}</caption>
        <thead>
          <tr>
            {columns.map((column) => (
              <th key={column} scope="col" class={column.toLowerCase()}>
                {column}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>{items.slice(0, rowsOf(route)).map(row)}</tbody>
      </table>
      <More route={route} total={items.length} />
    </>
  );
}

interface ProgressProps {
  readonly loaded: Loaded<unknown>;
  /** What is loaded, such as `the history`. */
  readonly of: string;
}

/** Says that data is still loading, or has failed to load. Otherwise an empty view would say that there is none. */
export function Progress({ loaded: { value, error }, of }: ProgressProps): JSX.Element | null {
  if (error === undefined && value !== undefined) return null;
  if (error === undefined) {
    return (
      <p class="none" aria-busy="true">
        Loading {of} …
      </p>
    );
  }
  return (
    <p class="banner warn">
      Could not {value === undefined ? 'load' : 'refresh'} {of}: {error}
    </p>
  );
}

/** Says how far back the agent's journal goes. */
export function HistoryStart({
  at,
  now,
}: {
  readonly at: number;
  readonly now: number;
}): JSX.Element {
  return (
    <>
      This agent’s history begins at <When at={at} now={now} />.
    </>
  );
}

export function NodeLink({ name }: { readonly name: string }): JSX.Element {
  return <a href={linkTo(['nodes', name])}>{nameText(name)}</a>;
}

/** Puts a name in quotes if it has no visible character. A link with that name would have no width. */
export function nameText(name: string): string {
  return /^[\s\p{C}]*$/u.test(name) ? `“${name}”` : name;
}

export function pairText([key, value]: readonly [string, string]): string {
  return `${key}=${value}`;
}

export function Tags({ tags }: { readonly tags: readonly string[] }): JSX.Element {
  return (
    <>
      {tags.map((tag) => (
        <span key={tag} class="tag">
          {tag}
        </span>
      ))}
    </>
  );
}

/** Shows a time in UTC. Its tooltip has the user's local time. */
export function When({ at, now }: { readonly at: number; readonly now: number }): JSX.Element {
  const date = new Date(at);
  return (
    <time dateTime={date.toISOString()} title={date.toString()}>
      {whenText(at, now)}
    </time>
  );
}

/** Shows since when a node has had its status. */
export function Since({
  node,
  now,
}: {
  readonly node: ShownNode;
  readonly now: number;
}): JSX.Element {
  return (
    <>
      <When at={node.since} now={now} />
      {earlierText(node)}
    </>
  );
}

/** The text that {@link Since} shows. */
export function sinceText(node: ShownNode, now: number): string {
  return whenText(node.since, now) + earlierText(node);
}

function earlierText({ isFirstSight }: ShownNode): string {
  return isFirstSight ? ' or earlier' : '';
}

/** Formats a number as `12,345`. */
export function countText(count: number): string {
  return String(count).replaceAll(/\B(?=(?:\d{3})+$)/g, ',');
}
