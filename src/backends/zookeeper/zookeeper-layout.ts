/**
 * Where services stand in ZooKeeper: each instance with everything, and those that take requests once more as Apache
 * Curator has them. The layout is documented in docs/BACKENDS.md.
 */

import type { Entry } from '../backend.ts';
import { fromStored, metaOf, objectOf, parseJson, toStored } from '../entry-json.ts';
import { isOffered } from '../offered.ts';

/** The paths below which services are. */
export interface ZkPaths {
  readonly services: string;
  readonly curator: string;
}

/** Whether ZooKeeper takes a path. */
export function isPath(path: string): boolean {
  return /^(?:\/(?!\.{1,2}(?:\/|$))[^/\p{Cc}\uD800-\uF8FF\uFFF0-\u{10FFFF}]+)+$/u.test(path);
}

/** The path of an instance below either of them. Commas in names are encoded. */
export function pathOf({ node, record }: Pick<Entry, 'node' | 'record'>): string {
  return `/${encodeURIComponent(record.service)}/${idOf({ node, record })}`;
}

function idOf({ node, record }: Pick<Entry, 'node' | 'record'>): string {
  return `${encodeURIComponent(node)},${encodeURIComponent(record.id)}`;
}

export function serviceData(entry: Entry): string {
  return JSON.stringify(toStored(entry));
}

/** What Curator reads; `undefined` if the instance takes no requests, which not all of its readers could see. */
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
    // Curator passes over what follows: the one is for those who read the layout of Nerve, the other says that it is ours.
    host: address,
    folkmoot: true,
  });
}

/** Reads a node of either layout; `undefined`: it is no service; `null`: it repeats a node of the other layout. */
export function readEntry(
  paths: ZkPaths,
  path: string,
  data: string,
  version: number,
): Entry | null | undefined {
  const value = parseJson(data);
  if (!path.startsWith(`${paths.curator}/`)) return fromStored(value, version);
  return objectOf(value)['folkmoot'] === true ? null : fromCurator(value, version);
}

function fromCurator(value: unknown, version: number): Entry | undefined {
  const { name, id, address, port, sslPort, payload, enabled } = objectOf(value);
  // Spring puts its metadata into the payload; Jackson adds the name of the class.
  const all = objectOf(payload);
  const { '@class': _class, ...meta } = objectOf(all['metadata'] ?? all);
  const mode = enabled === false ? 'maintenance' : 'serving';
  const record = { service: name, id, address, port: port ?? sslPort, mode };
  return fromStored({ ...record, meta: Object.fromEntries(metaOf(meta)) }, version);
}
