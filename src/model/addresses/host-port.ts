/** Parses `host:port` strings in the forms that Serf accepts. */

import { parseIp } from './address.ts';
import { portMax } from './default-ports.ts';

/** The parts of a `host:port` string. For `:7946`, `host` is empty. */
export interface HostPort {
  readonly host: string;
  readonly port: number | undefined;
}

/**
 * Whether `host` is an incomplete IPv4 address, which is usually a typo. The operating system would silently read
 * `7946` as 0.0.31.10, and `10.0.1` as 10.0.0.1. The common short form `127.1` counts as complete.
 */
export function isPartOfAddress(host: string | undefined): boolean {
  return host !== undefined && /^(?!127\.)\d{1,10}(?:\.\d+){0,2}$/.test(host);
}

/**
 * Parses `host`, `host:port`, `:port`, `[v6]`, `[v6]:port` or a bare IPv6 address. Returns `undefined` for any other
 * string, and for a port above 65,535.
 */
export function parseHostPort(text: string): HostPort | undefined {
  if (parseIp(text) !== undefined) return { host: text, port: undefined };
  const parts = /^(?:\[(?<v6>[^[\]]+)\]|(?<host>[^:[\]\s]*))(?::(?<port>\d{1,5}))?$/.exec(text);
  if (parts?.groups === undefined) return undefined;
  const { v6, host, port } = parts.groups;
  if (isPartOfAddress(host)) return undefined;
  if (v6 !== undefined && !(parseIp(v6)?.includes(':') ?? false)) return undefined;
  const number = port === undefined ? undefined : Number(port);
  if (number !== undefined && number > portMax) return undefined;
  const name = v6 ?? host ?? '';
  return name === '' && number === undefined ? undefined : { host: name, port: number };
}
