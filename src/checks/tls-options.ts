/** Converts a check's TLS settings to Node.js's options. */

import type { ConnectionOptions, SecureContext } from 'node:tls';

import { tlsName } from '../system/network/tls-name.ts';
import type { CheckTls } from './check-spec.ts';

export interface ProbeTls extends CheckTls {
  /** Takes the place of `ca`, `cert` and `key`. */
  readonly secureContext?: SecureContext;
}

/**
 * Returns the options of `tls.connect` for a connection to `host`. The server's certificate must be valid for
 * `tls.servername`, which defaults to `host`.
 */
export function tlsOptions(tls: ProbeTls | undefined, host: string): ConnectionOptions {
  return { ...trustOptions(tls), ...tlsName(tls?.servername ?? host) };
}

/** The part of {@link tlsOptions} that does not depend on the server's name. */
export function trustOptions(tls: ProbeTls | undefined): ConnectionOptions {
  const { ca, cert, key, secureContext, skipVerify = false } = tls ?? {};
  return {
    ...(ca !== undefined && { ca }),
    ...(cert !== undefined && { cert }),
    ...(key !== undefined && { key }),
    ...(secureContext !== undefined && { secureContext }),
    rejectUnauthorized: !skipVerify,
  };
}
