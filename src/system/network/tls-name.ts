/** Tells TLS which name or IP address a server's certificate must have. */

import { isIP } from 'node:net';
import { checkServerIdentity } from 'node:tls';
import type { ConnectionOptions } from 'node:tls';

export interface TlsName extends Pick<ConnectionOptions, 'checkServerIdentity'> {
  readonly servername: string;
}

/**
 * Returns the options of `tls.connect` that verify the certificate against `name`, a host name or an IP address.
 *
 * TLS forbids an address as the server name, and Node.js throws if it gets one. So for an address, no name is sent, and
 * `check` gets the address in place of the host that was dialled. The name is empty rather than absent, because an
 * `https.Agent` would fill it in. Such an agent keeps no connection of a request that brings its own check.
 */
export function tlsName(name: string, check = checkServerIdentity): TlsName {
  const address = unbracketed(name);
  if (isIP(address) === 0) return { servername: name };
  return { servername: '', checkServerIdentity: (_, certificate) => check(address, certificate) };
}

/** Removes the brackets that a URL has around an IPv6 address. */
export function unbracketed(host: string): string {
  return host.startsWith('[') ? host.slice(1, -1) : host;
}
