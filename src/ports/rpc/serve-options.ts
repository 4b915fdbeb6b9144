/** Validates the options of `serveRpc` before the port opens. */

import type { Address } from '../../model/address.ts';
import { rpcPort } from '../../model/default-ports.ts';
import { refuseMistyped } from '../../model/known-options.ts';
import { optional, readOptions, wholeNumber } from '../../model/option-table.ts';
import type { OptionTable } from '../../model/option-table.ts';
import { parseBoolean } from '../../model/parse-option.ts';
import { parseSocketAddress, refuseUnknown } from '../../node/options/option-values.ts';
import { parseAuthKey } from './client/rpc-options.ts';
import type { NodeBackendOptions } from './node-backend.ts';
import type { RpcServerOptions } from './server/rpc-server.ts';

/** The options of `serveRpc`. */
export interface ServeRpcOptions extends Omit<RpcServerOptions, 'listen'>, NodeBackendOptions {
  /** The address to listen on. Port 0 selects any free port. Default `'127.0.0.1:7373'`, as in Serf. */
  readonly listen?: Address | string;
}

const defaultAddress = { ip: '127.0.0.1', port: rpcPort };
const count = { parse: optional(wholeNumber({ min: 1, max: Number.MAX_SAFE_INTEGER })) };
const unchecked = { parse: (_: string, value: unknown): unknown => value };

const serveOptions = {
  authKey: { parse: optional(parseAuthKey) },
  allowUnauthenticated: { parse: optional(parseBoolean) },
  connectionsMax: count,
  heldBytesMax: count,
  listen: { parse: parseListen },
  extensions: unchecked,
  reword: unchecked,
  beforeTags: unchecked,
  monitor: unchecked,
  shutdown: unchecked,
  eventHandlers: unchecked,
  presentFirst: unchecked,
} satisfies OptionTable<ServeRpcOptions>;

const names = Object.keys(serveOptions);

/**
 * @throws FolkmootError `ERR_OPTION` for an invalid or misspelt option. If `authKey` is not set, the function also
 * refuses an unknown option whose name suggests a secret, such as `token`. The user probably meant `authKey`, and would
 * otherwise get an unprotected port.
 */
export function resolveServeOptions(
  options: ServeRpcOptions,
): RpcServerOptions & NodeBackendOptions {
  // Refuse an unknown option only if it looks like a typo. Programs written for 0.1.0 may pass other unknown options,
  // and those programs must keep working.
  refuseMistyped(options, names);
  if (!options.authKey) {
    const secrets = Object.keys(options).filter((name) => /auth|key|token|secret|pass/i.test(name));
    refuseUnknown('', Object.fromEntries(secrets.map((name) => [name, undefined])), names);
  }
  return { ...options, listen: readOptions(serveOptions, options).listen };
}

function parseListen(option: string, listen: unknown = defaultAddress): Address {
  const isAddress = typeof listen === 'object' && listen !== null && 'ip' in listen;
  // The server refuses an invalid address when it binds.
  return isAddress ? (listen as Address) : parseSocketAddress(option, listen, defaultAddress);
}
