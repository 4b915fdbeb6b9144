/** The current view, stored in the URL after `#`. It can be bookmarked, and needs no routing on the server. */

export interface PageRoute {
  /** The decoded path segments, such as `['services', 'web']`. */
  readonly path: readonly string[];
  readonly query: URLSearchParams;
}

export function routeOf(hash: string): PageRoute {
  const [path = '', query = ''] = hash.replace(/^#\/?/, '').split('?');
  return { path: path.split('/').map(decoded), query: new URLSearchParams(query) };
}

export function linkTo(
  path: readonly string[],
  query: Readonly<Record<string, string>> = {},
): string {
  const search = new URLSearchParams(query).toString();
  return `#/${path.map(encodeURIComponent).join('/')}${search === '' ? '' : `?${search}`}`;
}

/** The link to the same view with one query parameter changed. An empty `value` removes the parameter. */
export function linkWith({ path, query }: PageRoute, name: string, value: string): string {
  const changed = Object.fromEntries(query);
  delete changed[name];
  if (value !== '') changed[name] = value;
  return linkTo(path, changed);
}

export function isSameRoute(a: PageRoute, b: PageRoute): boolean {
  return linkTo(a.path) === linkTo(b.path) && a.query.toString() === b.query.toString();
}

function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}
