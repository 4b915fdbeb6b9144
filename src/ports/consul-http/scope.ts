/** Refuses a request that selects data which Folkmoot does not have. Ignoring the selection would give wrong data. */

import type { IncomingHttpHeaders } from 'node:http';

import { booleanOf } from '../../options/boolean-text.ts';
import { ConsulError } from './consul-request.ts';

interface Selector {
  readonly lacking: string;
  /** Whether a value selects everything that Folkmoot has. An empty value always does. */
  readonly isWhole?: (value: string) => boolean;
}

const isDefault = (value: string): boolean => value === 'default' || value === '*';
const isOff = (value: string): boolean => booleanOf(value) === false;

const selectors: ReadonlyMap<string, Selector> = new Map([
  ['peer', { lacking: 'cluster peering' }],
  ['sameness-group', { lacking: 'sameness groups' }],
  ['ns', { lacking: 'namespaces but "default"', isWhole: isDefault }],
  ['partition', { lacking: 'partitions but "default"', isWhole: isDefault }],
  ['segment', { lacking: 'network segments', isWhole: (value: string) => value === '_all' }],
  ['connect', { lacking: 'service mesh', isWhole: isOff }],
  ['ingress', { lacking: 'service mesh', isWhole: isOff }],
]);

/** The headers that stand for a parameter. */
const headerNames = { ns: 'x-consul-namespace', partition: 'x-consul-partition' } as const;

/** @throws ConsulError 400 */
export function assertWholeCluster(query: URLSearchParams, headers: IncomingHttpHeaders): void {
  for (const [name, value] of query) assertWhole(name, value, `?${name}=${value}`);
  for (const [name, header] of Object.entries(headerNames)) {
    const value = String(headers[header] ?? '');
    assertWhole(name, value, `${header}: ${value}`);
  }
}

/** Whether a request selects by a header. The cache of responses knows only URLs, so it must not answer. */
export function hasScopeHeader(headers: IncomingHttpHeaders): boolean {
  return headers[headerNames.ns] !== undefined || headers[headerNames.partition] !== undefined;
}

function assertWhole(name: string, value: string, given: string): void {
  const selector = selectors.get(name);
  if (selector === undefined || value === '' || selector.isWhole?.(value) === true) return;
  throw new ConsulError(400, `Folkmoot has no ${selector.lacking} (${given})`);
}

/** For a list that only later releases of Consul can filter. @throws ConsulError 400 */
export function refuseFilter(query: URLSearchParams): void {
  if (query.get('filter')) throw new ConsulError(400, 'Folkmoot cannot filter this list (?filter)');
}
