/** An IP address as `servername`: the certificate must have that address, but TLS forbids sending it as a name. */

import { isIP } from 'node:net';
import type { ConnectionOptions } from 'node:tls';

import { Client } from 'undici';
import type { buildConnector, Pool } from 'undici';

import { optionError } from '../../options/option-error.ts';
import { tlsName, unbracketed } from '../../system/network/tls-name.ts';
import type { InstanceOptions } from './service-origin.ts';

/** Returns the options for the pool that gets `request`. A user's own function `connect` gets the address as it is. */
export function verifyingAddress(pool: Pool.Options, request: InstanceOptions): Pool.Options {
  const address = addressToVerify(request);
  if (address === undefined || typeof pool.connect === 'function') return pool;
  const tls = pool.connect as ConnectionOptions | undefined;
  const connect = { ...pool.connect, ...tlsName(address, tls?.checkServerIdentity) };
  return { ...pool, connect, factory: namelessClient };
}

/**
 * An interceptor cannot change how its agent verifies certificates.
 *
 * @throws FolkmootError `ERR_OPTION` if the request's `servername` is an IP address.
 */
export function refuseAddress(request: InstanceOptions): void {
  const address = addressToVerify(request);
  if (address === undefined) return;
  const remedy =
    'registryInterceptor cannot verify a certificate against an IP address. Give a host name, or use registryDispatcher.';
  throw optionError('servername', address, remedy);
}

function addressToVerify({ origin, servername = '' }: InstanceOptions): string | undefined {
  return origin.startsWith('https:') && isIP(unbracketed(servername)) !== 0
    ? servername
    : undefined;
}

/** Undici would send the request's `servername`, or else the name of the host that it dials. */
function namelessClient(origin: URL, options: object): Client {
  // A pool hands its clients the connector that it has built.
  const { connect } = options as { readonly connect: buildConnector.connector };
  return new Client(origin, {
    ...options,
    connect: (target, done) => connect({ ...target, servername: '', host: '' }, done),
  });
}
