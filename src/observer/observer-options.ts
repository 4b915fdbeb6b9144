/** The options of an observer. */

import { resolveLogger } from '../node/logger.ts';
import type { NodeLogger } from '../node/logger.ts';
import { refuseUnknown } from '../options/known-options.ts';
import { optionError } from '../options/option-error.ts';
import { registryOptions, resolveRegistryOptions } from '../registry/options/registry-options.ts';
import type {
  RegistryOptions,
  ResolvedRegistryOptions,
} from '../registry/options/registry-options.ts';
import { parseRpcOptions } from '../ports/rpc/client/rpc-options.ts';
import type { ResolvedRpcOptions } from '../ports/rpc/client/rpc-options.ts';
import { observeWaitMs } from '../ports/rpc/observation.ts';

/** The options of `createObserver`. */
export interface ObserverOptions extends Omit<RegistryOptions, 'limits'> {
  /** The RPC address of a Folkmoot member, or several addresses to try in turn. Default `127.0.0.1:7373`. */
  readonly address?: string | readonly string[];
  readonly authKey?: string;
  /** A pino logger, or `false`. Default: warnings, on standard error. */
  readonly logger?: NodeLogger | false;
}

export interface ResolvedObserverOptions {
  readonly ports: readonly ResolvedRpcOptions[];
  readonly registry: ResolvedRegistryOptions;
  readonly log: NodeLogger;
}

const optionNames = [
  'address',
  'authKey',
  'logger',
  ...Object.keys(registryOptions).filter((name) => name !== 'limits'),
];

/** @throws FolkmootError `ERR_OPTION`. */
export function resolveObserverOptions(options: ObserverOptions): ResolvedObserverOptions {
  refuseUnknown('', options, optionNames);
  const { address: given = '127.0.0.1', authKey = '', logger, ...registry } = options;
  const responseTimeoutMs = 2 * observeWaitMs;
  const ports = [given]
    .flat()
    .map((address) => parseRpcOptions({ address, authKey, responseTimeoutMs }));
  if (ports.length === 0)
    throw optionError('address', given, 'Give the RPC port of at least one member.');
  return { ports, registry: resolveRegistryOptions(registry), log: resolveLogger(logger) };
}
