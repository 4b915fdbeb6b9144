/** Filters and sorts the list in a response, according to the query parameters `filter` and `near`. */

import { nearestFirst } from '../../coordinates/proximity.ts';
import type { ConsulCluster } from './cluster.ts';
import { joined, parsedEntry } from './entry-texts.ts';
import type { EntryText } from './entry-texts.ts';
import { compileFilter } from './filter/compile-filter.ts';
import type { Test } from './filter/compile-filter.ts';
import type { FilterFields } from './filter/filter-fields.ts';

type Arrange = <T>(
  items: readonly T[],
  nodeOf: (item: T) => string,
  shapeOf?: (item: T) => unknown,
) => readonly T[];

/**
 * Returns a function that filters and sorts a list. `fields` describes the items of the list.
 *
 * @throws ConsulError if the filter is not valid.
 */
export function filterAndSort(
  query: URLSearchParams,
  cluster: ConsulCluster,
  fields: FilterFields,
): Arrange {
  const { node, registry } = cluster;
  const test = filterOf(query, fields);
  const near = query.get('near') ?? '';
  return (items, nodeOf, shapeOf = (item) => item) => {
    const found = test === undefined ? items : items.filter((item) => test(shapeOf(item)));
    if (near === '') return found;
    const from = near === '_agent' ? node.name : (cluster.member(near)?.name ?? near);
    return nearestFirst(registry.coordinates, from, found, nodeOf);
  };
}

/** Like {@link filterAndSort}, for entries that are already serialised. The function returns the response's body. */
export function listOfTexts(
  query: URLSearchParams,
  cluster: ConsulCluster,
  fields: FilterFields,
): (entries: readonly EntryText[]) => unknown {
  const arrange = filterAndSort(query, cluster, fields);
  return (entries) => {
    const body = joined(arrange(entries, ({ node }) => node, parsedEntry));
    return query.has('pretty') ? (JSON.parse(body.bytes.toString()) as unknown) : body;
  };
}

/**
 * The predicate for the query parameter `filter`; `undefined` if there is no filter.
 *
 * @throws ConsulError if the filter is not valid.
 */
export function filterOf(query: URLSearchParams, fields: FilterFields): Test | undefined {
  const expression = query.get('filter') ?? '';
  return expression === '' ? undefined : compileFilter(expression, fields);
}
