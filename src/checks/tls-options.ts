/** Converts a check's TLS settings to Node.js's options. */

import { isIP } from 'node:net';
import type { ConnectionOptions } from 'node:tls';

import type { CheckTls } from './check-spec.ts';

/**
 * Returns the TLS options for a connection to `host`. The server's certificate must be valid for `tls.servername`,
 * which defaults to `host`.
 */
export function tlsOptions(tls: CheckTls | undefined, host: string): ConnectionOptions {
  const { ca, cert, key, servername, skipVerify = false } = tls ?? {};
  const named = servername ?? (isIP(unbracketed(host)) === 0 ? host : undefined);
  return {
    ...(ca !== undefined && { ca }),
    ...(cert !== undefined && { cert }),
    ...(key !== undefined && { key }),
    // TLS does not allow an IP address as the server name. So `named` stays `undefined` if there is only an address.
    ...(named !== undefined && { servername: named }),
    rejectUnauthorized: !skipVerify,
  };
}

/** Removes the brackets that a URL has around an IPv6 address. */
export function unbracketed(host: string): string {
  return host.startsWith('[') ? host.slice(1, -1) : host;
}
