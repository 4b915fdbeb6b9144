/** The options of an observer. */

import { resolveLogger } from '../../node/logger.ts';
import type { NodeLogger } from '../../node/logger.ts';
import { optionError, refuseUnknown } from '../../node/options/option-values.ts';
import { resolveRegistryOptions } from '../../registry/options/registry-options.ts';
import type {
  RegistryOptions,
  ResolvedRegistryOptions,
} from '../../registry/options/registry-options.ts';
import { parseRpcOptions } from '../rpc/client/rpc-options.ts';
import type { ResolvedRpcOptions } from '../rpc/client/rpc-options.ts';
import { observeWaitMs } from '../rpc/observation.ts';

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

const optionNames = Object.keys({
  address: 0,
  authKey: 0,
  logger: 0,
  zone: 0,
  minHealthy: 0,
  freezeShare: 0,
  freezeWindowMs: 0,
  freezeMsMax: 0,
} satisfies Record<keyof ObserverOptions, 0>);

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
