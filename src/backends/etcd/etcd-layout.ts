/**
 * Defines how services are stored in etcd. Every instance has one key with its full record. An instance that accepts
 * requests has a second key, which is for gRPC clients. docs/reference/BACKENDS.md describes both formats.
 */

import type { Entry } from '../backend.ts';
import {
  fromStored,
  isPort,
  isUsableAddress,
  metaOf,
  objectOf,
  jsonOrUndefined,
  toStored,
} from '../entries/entry-json.ts';
import { isOffered } from '../entries/offered.ts';
import { parseHostPort } from '../../model/addresses/host-port.ts';

/** The key prefixes of the full records and of the gRPC endpoints. Each ends with a slash. */
export interface EtcdPrefixes {
  readonly services: string;
  readonly grpc: string;
}

/** The marker on the gRPC endpoints that Folkmoot writes. Folkmoot skips marked endpoints when it reads from etcd. */
const mark = 'folkmoot';

export function serviceKey(
  { services }: EtcdPrefixes,
  entry: Pick<Entry, 'node' | 'record'>,
): string {
  return services + pathOf(entry);
}

export function endpointKey({ grpc }: EtcdPrefixes, entry: Pick<Entry, 'node' | 'record'>): string {
  return grpc + pathOf(entry);
}

function pathOf({ node, record }: Pick<Entry, 'node' | 'record'>): string {
  return [record.service, node, record.id].map(encodeURIComponent).join('/');
}

export function serviceValue(entry: Entry): string {
  return JSON.stringify(toStored(entry));
}

/**
 * Returns the etcd value that lists an instance for gRPC clients. Those clients use every listed instance, healthy or
 * not. So this function returns `undefined` for an instance that must not get requests.
 */
export function endpointValue({ record }: Entry): string | undefined {
  if (!isOffered(record)) return undefined;
  const { address, port } = record;
  const host = address.includes(':') ? `[${address}]` : address;
  return JSON.stringify({ Op: 0, Addr: `${host}:${port}`, Metadata: mark });
}

/**
 * Parses an etcd value as a full service record or as a gRPC endpoint. Returns `undefined` for any other value. Returns
 * `null` for a gRPC endpoint that Folkmoot wrote. Such an endpoint duplicates a full record, so the caller skips it.
 */
export function readEntry(
  prefixes: EtcdPrefixes,
  key: string,
  value: string,
  version: number,
): Entry | null | undefined {
  const stored = jsonOrUndefined(value);
  const isEndpoint = key.startsWith(prefixes.grpc);
  if (isEndpoint && objectOf(stored)['Metadata'] === mark) return null;
  return isEndpoint
    ? fromEndpoint(key.slice(prefixes.grpc.length), stored, version)
    : fromStored(stored, version);
}

function fromEndpoint(path: string, value: unknown, version: number): Entry | undefined {
  const { Addr, Metadata } = objectOf(value);
  const { host, port } = (typeof Addr === 'string' ? parseHostPort(Addr) : undefined) ?? {};
  const at = path.indexOf('/');
  if (at < 1 || !isUsableAddress(host) || !isPort(port)) return undefined;
  const service = path.slice(0, at);
  return fromStored(
    {
      service,
      node: host,
      id: path.slice(at + 1),
      address: host,
      port,
      meta: Object.fromEntries(metaOf(Metadata)),
    },
    version,
  );
}
