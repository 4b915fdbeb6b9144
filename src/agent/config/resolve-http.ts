/** Validates the settings of an agent's Consul HTTP API: its address and its access control. */

import { accessOptions, isOpenToOthers, resolveAccess } from '../../ports/consul-http/access.ts';
import type { AccessOptions } from '../../ports/consul-http/access.ts';
import type { ConsulApiOptions } from '../../ports/consul-http/open-consul-http.ts';
import { resolveServerTls } from '../../ports/consul-http/server-tls.ts';
import type { ServerTls, ServerTlsOptions } from '../../ports/consul-http/server-tls.ts';
import type { Address } from '../../model/addresses/address.ts';
import { problemOf } from '../../options/option-error.ts';
import { expiryTexts } from '../../system/network/certificate-expiry.ts';
import { loadBytes } from '../../system/files/read-text.ts';
import { configError, named } from './config-error.ts';
import { configFileBytesMax } from './config-files.ts';
import type { MergedConfig } from './config-source.ts';
import { resolveDnsZone } from './resolve-dns.ts';
import { optionsOf } from './resolve-options.ts';

export interface HttpPlan {
  readonly listen: Address;
  /** The TLS settings; `undefined` for plain HTTP. */
  readonly tls: ServerTls | undefined;
  readonly consul: ConsulApiOptions;
}

/** @throws FolkmootError `ERR_OPTION`, naming the file, variable or flag that has the invalid value. */
export async function resolveHttp(
  merged: MergedConfig,
  listen: Address | undefined,
): Promise<HttpPlan | undefined> {
  if (listen === undefined) return undefined;
  const { httpEmptyKv: emptyKv, registry } = merged.config;
  const where = merged.origin('httpAddr');
  if (registry === false) {
    throw configError(
      where,
      `It answers for the registry, which ${merged.origin('registry')} turns off.`,
    );
  }
  const access = resolveAccess(optionsOf<AccessOptions>(merged, accessOptions));
  if (isOpenToOthers(listen, access)) {
    const text =
      'Other machines reach this address, and no http_write_token is set: whoever connects registers services and makes members leave. Set one (FOLKMOOT_HTTP_WRITE_TOKEN), or listen on 127.0.0.1.';
    throw configError(where, text);
  }
  return {
    listen,
    tls: await resolveTls(merged),
    consul: {
      datacenter: resolveDnsZone(merged).datacenter,
      ...access,
      ...(emptyKv !== undefined && { emptyKv }),
    },
  };
}

/** Unlike the other warnings about a configuration, these are repeated at each reload, which is meant to end them. */
export function expiryWarnings(plan: HttpPlan | undefined, now: number): readonly string[] {
  if (plan?.tls === undefined) return [];
  return expiryTexts(plan.tls, now).map(
    (text) => `On the HTTP port, ${text}. Renew it, and reload the agent.`,
  );
}

const tlsFiles = ['httpCertFile', 'httpKeyFile', 'httpCaFile'] as const;

const tlsFileOf: Readonly<Record<string, (typeof tlsFiles)[number]>> = {
  'tls.key': 'httpKeyFile',
  'tls.ca': 'httpCaFile',
};

/** Reads the TLS certificates of the HTTP API. Returns `undefined` if none are configured. */
async function resolveTls(merged: MergedConfig): Promise<ServerTls | undefined> {
  if (tlsFiles.every((name) => merged.config[name] === undefined)) return undefined;
  const load = async (name: (typeof tlsFiles)[number]): Promise<Buffer | undefined> => {
    const path = merged.config[name];
    try {
      return path === undefined ? undefined : await loadBytes(path, configFileBytesMax);
    } catch (error) {
      return named(merged, name, () => {
        throw error;
      });
    }
  };
  const cert = await load('httpCertFile');
  const key = await load('httpKeyFile');
  const ca = await load('httpCaFile');
  const options = { cert, key, ...(ca !== undefined && { ca }) };
  try {
    // The cast is safe: `resolveServerTls` itself throws if the certificate or the key is missing.
    return resolveServerTls(options as ServerTlsOptions);
  } catch (error) {
    const problem = problemOf(error);
    if (problem === undefined) throw error;
    const name = tlsFileOf[problem.option] ?? 'httpCertFile';
    const path = merged.config[name];
    const fault = path === undefined ? 'it is not set' : `'${path}' cannot be used`;
    throw configError(merged.origin(name), `${fault}. ${problem.remedy}`, error);
  }
}
