/** The options that Consul, etcd and ZooKeeper registries have in common. */

import { randomBytes } from 'node:crypto';
import { hostname } from 'node:os';

import { optionError } from '../../options/option-error.ts';
import { checked, duration, optional, readOptions } from '../../options/option-table.ts';
import type { OptionTable, OptionValues } from '../../options/option-table.ts';
import { isServiceAddress } from '../../model/services/service.ts';
import { timerMsMax } from '../../utils/timer.ts';
import { resolveLogger } from '../../node/logger.ts';
import type { NodeLogger } from '../../node/logger.ts';
import { isWildcard, parseName } from '../../node/options/option-values.ts';
import type { CheckTlsInput } from '../../registry/options/check-input.ts';
import { unnamed } from '../../registry/lookup/identity.ts';
import { resolveRegistryOptions } from '../../registry/options/registry-options.ts';
import type {
  RegistryOptions,
  ResolvedRegistryOptions,
} from '../../registry/options/registry-options.ts';

/** The options that `connectConsul`, `connectEtcd` and `connectZooKeeper` all accept. */
export interface ServerRegistryOptions extends Pick<
  RegistryOptions,
  'zone' | 'limits' | 'minHealthy'
> {
  /**
   * The name of this process. The name must be unique among running processes. The process's service instances show the
   * name in their field `node`. A process that restarts with the same name replaces its earlier services. Default: the
   * host name and a random suffix.
   */
  readonly name?: string;
  /** The address at which other machines reach this machine. Default: detected from the connection to the server. */
  readonly address?: string;
  /** How long the services of a dead process stay registered, in milliseconds. Default 15,000. */
  readonly ttlMs?: number;
  /** The TLS settings for the server, in the same form as for an `http` check. */
  readonly tls?: CheckTlsInput;
  /** The names of the services to read and watch. Default: all. */
  readonly services?: readonly string[];
  /** The timeout for the first connection, in milliseconds. Default 10,000. */
  readonly connectTimeoutMs?: number;
  /**
   * The logger. Pass a pino logger, any object with `debug`, `info`, `warn` and `error` methods, or `false` for no
   * logging. Default: warnings go to standard error.
   */
  readonly logger?: NodeLogger | false;
}

const serverOptions = {
  name: {
    parse: (_, name) => parseName(name ?? unnamed(hostname(), randomBytes(3).toString('hex'))),
  },
  address: {
    parse: optional(
      checked<string>(
        isOwnAddress,
        'Give the IP address or host name by which others reach this machine.',
      ),
    ),
  },
  ttlMs: duration(15_000, { min: 1_000, max: timerMsMax }),
  services: { parse: optional(parseServices) },
  connectTimeoutMs: duration(10_000, { min: 1, max: timerMsMax }),
} satisfies OptionTable<Omit<ServerRegistryOptions, keyof RegistryOptions | 'logger' | 'tls'>>;

export interface ResolvedServerOptions extends OptionValues<typeof serverOptions> {
  readonly log: NodeLogger;
  readonly registry: ResolvedRegistryOptions;
}

/** The names of all {@link ServerRegistryOptions}. */
export const serverRegistryOptions: readonly string[] = [
  ...Object.keys(serverOptions),
  'tls',
  'logger',
  'zone',
  'limits',
  'minHealthy',
];

/**
 * Validates the options and fills in the defaults.
 *
 * @throws FolkmootError `ERR_OPTION`.
 */
export function resolveServerOptions(
  options: Omit<ServerRegistryOptions, 'tls'>,
): ResolvedServerOptions {
  const { zone, limits, minHealthy } = options;
  return {
    ...readOptions(serverOptions, options),
    log: resolveLogger(options.logger),
    registry: resolveRegistryOptions({
      ...(zone !== undefined && { zone }),
      ...(limits !== undefined && { limits }),
      ...(minHealthy !== undefined && { minHealthy }),
    }),
  };
}

function isOwnAddress(address: unknown): boolean {
  return (
    typeof address === 'string' &&
    address !== '' &&
    isServiceAddress(address) &&
    !isWildcard(address)
  );
}

/**
 * Returns each service name in two forms: URL-encoded and unchanged. Folkmoot encodes names in keys and paths, but
 * other software might store them unchanged.
 */
export function pathNamesOf(services: readonly string[]): readonly string[] {
  return [...new Set(services.flatMap((name) => [encodeURIComponent(name), name]))];
}

function parseServices(option: string, services: unknown): readonly string[] {
  const isList = Array.isArray(services) && services.length > 0;
  if (isList && services.every((name) => typeof name === 'string' && name !== '')) {
    return [...new Set(services as readonly string[])];
  }
  throw optionError(option, services, "Give an array of names, such as ['log'].");
}

/**
 * Returns the timeout for a request to the server: a third of the TTL. If a renewal times out, there is still time to
 * try another server before the lease expires. The minimum is 2 s, so that a busy server does not count as dead.
 */
export function requestTimeoutMsOf(ttlMs: number): number {
  return Math.max(2_000, Math.floor(ttlMs / 3));
}
