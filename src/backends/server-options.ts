/** The options that the registries on all servers have. */

import { randomBytes } from 'node:crypto';
import { hostname } from 'node:os';

import type { CheckTls } from '../checks/check-spec.ts';
import { optionError } from '../model/option-error.ts';
import { isServiceAddress } from '../model/service.ts';
import { timerMsMax } from '../model/timer.ts';
import { resolveLogger } from '../node/logger.ts';
import type { NodeLogger } from '../node/logger.ts';
import { parseInteger } from '../model/parse-option.ts';
import { isWildcard, parseName } from '../node/option-values.ts';
import type { CheckTlsInput } from '../registry/check-input.ts';
import { parseTls } from '../registry/tls-input.ts';
import { resolveRegistryOptions } from '../registry/registry-options.ts';
import type { RegistryOptions, ResolvedRegistryOptions } from '../registry/registry-options.ts';

/** What every registry on a server takes, whatever the server is. */
export interface ServerRegistryOptions extends Pick<
  RegistryOptions,
  'zone' | 'limits' | 'minHealthy'
> {
  /**
   * The name under which this process offers services: `node` of its instances. Unique among living processes. A
   * process that starts again under its name replaces what it had. Default: the host name and a random part.
   */
  readonly name?: string;
  /** The address by which others reach this machine. Default: the one that the server sees, or its agent has. */
  readonly address?: string;
  /** How long the services of a process that has died stay, in milliseconds. Default 15,000. */
  readonly ttlMs?: number;
  /** For connections by TLS: what a check of kind `http` takes. */
  readonly tls?: CheckTlsInput;
  /** Which services to follow. Default: all. */
  readonly services?: readonly string[];
  /** How long to try to connect at first, in milliseconds. Default 10,000. */
  readonly connectTimeoutMs?: number;
  /** A pino logger, or any object with its four methods; `false`: none. Default: warnings, on standard error. */
  readonly logger?: NodeLogger | false;
}

export interface ResolvedServerOptions {
  readonly name: string;
  readonly address: string | undefined;
  readonly ttlMs: number;
  readonly tls: CheckTls | undefined;
  /** Which services to follow; `undefined`: all. */
  readonly services: readonly string[] | undefined;
  readonly connectTimeoutMs: number;
  readonly log: NodeLogger;
  readonly registry: ResolvedRegistryOptions;
}

/** The names of all {@link ServerRegistryOptions}. */
export const serverRegistryOptions = [
  'name',
  'address',
  'ttlMs',
  'tls',
  'services',
  'connectTimeoutMs',
  'logger',
  'zone',
  'limits',
  'minHealthy',
] as const satisfies readonly (keyof ServerRegistryOptions)[];

export const serverDefaults = Object.freeze({ ttlMs: 15_000, connectTimeoutMs: 10_000 });

/** @throws FolkmootError `ERR_OPTION`. */
export function resolveServerOptions(options: ServerRegistryOptions): ResolvedServerOptions {
  const { zone, limits, minHealthy, services, tls } = options;
  const { ttlMs, connectTimeoutMs } = { ...serverDefaults, ...options };
  return {
    name: parseName(options.name ?? `${hostname()}-${randomBytes(3).toString('hex')}`),
    address: options.address === undefined ? undefined : parseAddress(options.address),
    ttlMs: parseInteger('ttlMs', ttlMs, { min: 1_000, max: timerMsMax }),
    tls: tls === undefined ? undefined : parseTls('tls', tls),
    services: services === undefined ? undefined : parseServices(services),
    connectTimeoutMs: parseInteger('connectTimeoutMs', connectTimeoutMs, {
      min: 1,
      max: timerMsMax,
    }),
    log: resolveLogger(options.logger),
    registry: resolveRegistryOptions({
      ...(zone !== undefined && { zone }),
      ...(limits !== undefined && { limits }),
      ...(minHealthy !== undefined && { minHealthy }),
    }),
  };
}

function parseAddress(address: unknown): string {
  if (
    typeof address === 'string' &&
    address !== '' &&
    isServiceAddress(address) &&
    !isWildcard(address)
  ) {
    return address;
  }
  const remedy = 'Give the IP address or host name by which others reach this machine.';
  throw optionError('address', address, remedy);
}

/** The names of services as they stand in keys and paths: encoded by Folkmoot, and maybe not by others. */
export function pathNamesOf(services: readonly string[]): readonly string[] {
  return [...new Set(services.flatMap((name) => [encodeURIComponent(name), name]))];
}

function parseServices(services: unknown): readonly string[] {
  const isList = Array.isArray(services) && services.length > 0;
  if (isList && services.every((name) => typeof name === 'string' && name !== '')) {
    return [...new Set(services as readonly string[])];
  }
  throw optionError('services', services, "Give a list of names, such as ['log'].");
}
