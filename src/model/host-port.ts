/** Reads `host:port` texts in the forms that Serf accepts, for options and for join addresses. */

import { parseIp } from './address.ts';
import { portMax } from './default-ports.ts';

/** The parts of a `host:port` text; `host` is `''` for `:7946`. */
export interface HostPort {
  readonly host: string;
  readonly port: number | undefined;
}

/**
 * Whether a host is an incomplete IPv4 address, such as `7946` (a port without its colon) or `10.0.1` (a
 * number is missing). Resolvers would turn these into 0.0.31.10 and 10.0.0.1, which nobody meant. `127.1` is
 * not counted, as a usual short form of the loopback address.
 */
export function isPartOfAddress(host: string | undefined): boolean {
  return host !== undefined && /^(?!127\.)\d{1,10}(?:\.\d+){0,2}$/.test(host);
}

/**
 * Reads `host`, `host:port`, `:port`, `[v6]`, `[v6]:port` or a bare IPv6 address; `undefined` for
 * anything else, a port above 65,535 included.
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
