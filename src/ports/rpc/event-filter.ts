/** Event filters in Serf's format, such as `member-join`, `user:deploy`, `query` or `*`. */

const memberKinds = [
  'member-join',
  'member-leave',
  'member-failed',
  'member-update',
  'member-reap',
] as const;

/** The kinds of Serf's member events. */
export type MemberEventKind = (typeof memberKinds)[number];

/** The parts of an event that a filter tests: the kind and the name. */
export type FilteredEvent =
  | { readonly kind: MemberEventKind }
  | { readonly kind: 'user'; readonly name: string }
  | { readonly kind: 'query'; readonly name: string };

export interface EventFilter {
  readonly kind: '*' | FilteredEvent['kind'];
  /** Only events with this name match. `undefined` matches any name. */
  readonly name: string | undefined;
}

/** Parses comma-separated filters. An empty `text` selects all events. Returns `undefined` if a filter is invalid. */
export function parseEventFilters(text: string): readonly EventFilter[] | undefined {
  const filters: EventFilter[] = [];
  for (const part of new Set((text === '' ? '*' : text).split(','))) {
    const filter = parseEventFilter(part.trim());
    if (filter === undefined) return undefined;
    filters.push(filter);
  }
  return filters;
}

function parseEventFilter(text: string): EventFilter | undefined {
  if (text === '*') return { kind: '*', name: undefined };
  const colon = text.indexOf(':');
  const kind = colon < 0 ? text : text.slice(0, colon);
  const name = colon < 0 ? undefined : text.slice(colon + 1);
  if (kind === 'user' || kind === 'query') return { kind, name: name === '' ? undefined : name };
  if (name !== undefined || !isMemberKind(kind)) return undefined;
  return { kind, name: undefined };
}

export function matchesEvent(filters: readonly EventFilter[], event: FilteredEvent): boolean {
  return filters.some(({ kind, name }) => {
    if (kind === '*') return true;
    if (kind !== event.kind) return false;
    return name === undefined || !('name' in event) || event.name === name;
  });
}

function isMemberKind(kind: string): kind is MemberEventKind {
  return (memberKinds as readonly string[]).includes(kind);
}
