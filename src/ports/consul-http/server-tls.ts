/** The certificates of the server for Consul's HTTP API. */

import { optionError, refuseUnknown } from '../../node/options/option-values.ts';
import type { Pem } from '../../registry/options/check-input.ts';
import { parseTls } from '../../registry/options/tls-input.ts';

/** The certificate and the key with which the HTTP API serves TLS. */
export interface ServerTlsOptions {
  /** The server's certificate, followed by any intermediate certificates. */
  readonly cert: Pem;
  readonly key: Pem;
  /** If set, clients must present a certificate signed by this authority. */
  readonly ca?: Pem;
}

/** Validated certificates as PEM strings. */
export interface ServerTls {
  readonly cert: string;
  readonly key: string;
  readonly ca?: string;
}

/** @throws FolkmootError `ERR_OPTION`. The error never contains a private key. */
export function resolveServerTls(options: ServerTlsOptions): ServerTls {
  refuseUnknown('tls', options, ['cert', 'key', 'ca']);
  const { cert, key, ca } = parseTls('tls', options);
  if (cert === undefined || key === undefined) {
    throw optionError('tls.cert', undefined, 'Give cert and key.');
  }
  return { cert, key, ...(ca !== undefined && { ca }) };
}
