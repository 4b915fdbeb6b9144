/**
 * Defines how services are stored in ZooKeeper. Every instance has a znode with its full record. An instance that
 * accepts requests has a second znode, in the format of Apache Curator. docs/reference/BACKENDS.md describes both
 * formats.
 */

import { unescape } from 'node:querystring';

import type { Entry } from '../backend.ts';
import { fromStored, metaOf, objectOf, jsonOrUndefined, toStored } from '../entries/entry-json.ts';
import { isOffered } from '../entries/offered.ts';
import { nameKey } from '../../model/services/service.ts';

/** The two base paths in ZooKeeper: one for Folkmoot's full records, and one for Apache Curator's records. */
export interface ZkPaths {
  readonly services: string;
  readonly curator: string;
}

export function isPath(path: string): boolean {
  return /^(?:\/(?!\.{1,2}(?:\/|$))[^/\p{Cc}\uD800-\uF8FF\uFFF0-\u{10FFFF}]+)+$/u.test(path);
}

/**
 * The ZooKeeper path of an instance, without the base path (see {@link ZkPaths}). A comma separates the Folkmoot node's
 * name from the service id. A comma inside the name or the id is URL-encoded.
 */
export function pathOf({ node, record }: Pick<Entry, 'node' | 'record'>): string {
  return `/${encodeURIComponent(record.service)}/${idOf({ node, record })}`;
}

/** Whether an entry lies under its own service. Elsewhere, it would escape that service's access control list. */
export function isUnderItsService(path: string, { record, epoch }: Entry): boolean {
  const folder = path.split('/').at(-2) ?? '';
  // Only an entry with an epoch can replace another. Other software writes none, and may spell a name otherwise.
  if (epoch > 0)
    return unescape(folder) === record.service && folder === encodeURIComponent(record.service);
  return [folder, unescape(folder)].some((name) => nameKey(name) === nameKey(record.service));
}

function idOf({ node, record }: Pick<Entry, 'node' | 'record'>): string {
  return `${encodeURIComponent(node)},${encodeURIComponent(record.id)}`;
}

export function serviceData(entry: Entry): string {
  return JSON.stringify(toStored(entry));
}

/**
 * Returns the data that lists an instance for Apache Curator, or `undefined` if the instance should get no requests.
 * Such an instance gets no Curator znode at all, because some clients would ignore `enabled: false` in the znode.
 */
export function curatorData(entry: Entry): string | undefined {
  const { record, epoch } = entry;
  if (!isOffered(record)) return undefined;
  const { service, address, port } = record;
  return JSON.stringify({
    name: service,
    id: idOf(entry),
    address,
    port,
    sslPort: null,
    payload: null,
    registrationTimeUTC: epoch,
    serviceType: 'DYNAMIC',
    uriSpec: null,
    enabled: true,
    // Curator ignores the next two fields. `host` is for clients that expect the format of Airbnb's Nerve. `folkmoot`
    // marks the znode as written by Folkmoot.
    host: address,
    folkmoot: true,
  });
}

/**
 * Parses a znode in either format: Folkmoot's full record or Apache Curator's. Returns `undefined` if the data is not a
 * service. Returns `null` for a Curator znode that Folkmoot wrote, because such a znode duplicates a full record.
 */
export function readEntry(
  paths: ZkPaths,
  path: string,
  data: string,
  version: number,
): Entry | null | undefined {
  const value = jsonOrUndefined(data);
  if (!path.startsWith(`${paths.curator}/`)) return fromStored(value, version);
  return objectOf(value)['folkmoot'] === true ? null : fromCurator(value, version);
}

function fromCurator(value: unknown, version: number): Entry | undefined {
  const { name, id, address, port, sslPort, payload, enabled } = objectOf(value);
  // Spring stores its metadata in the payload. Drop the class name that Spring's JSON library (Jackson) adds.
  const all = objectOf(payload);
  const { '@class': _class, ...meta } = objectOf(all['metadata'] ?? all);
  // Spring's clients skip an instance with any status but UP, such as OUT_OF_SERVICE. A blank one counts as UP.
  const status = meta['instance_status'];
  const isOut = typeof status === 'string' && !/^(?:up|\s*)$/i.test(status);
  const mode = enabled === false || isOut ? 'maintenance' : 'serving';
  const record = { service: name, id, address, port: port ?? sslPort, mode };
  return fromStored({ ...record, meta: Object.fromEntries(metaOf(meta)) }, version);
}
