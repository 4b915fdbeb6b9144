/** Opens one of the two registries of a mirror or comparison, given its URL. */

import type { NodeLogger } from '../../node/logger.ts';
import { mirrorService } from '../../registry/comparison.ts';
import type { RpcClient } from '../../ports/rpc/client/rpc-client.ts';
import { gossipAdapter } from './gossip-adapter.ts';
import { serverAdapter } from './server-adapter.ts';
import { ServerUrl, urlError } from './server-url.ts';
import type { Variables } from './server-url.ts';
import type { RegistryAdapter } from './registry-adapter.ts';
import { servers } from './servers.ts';

export interface AdapterTools {
  /** Connects to a Folkmoot agent. This is called only if the registry's URL is `gossip`. */
  connectAgent(this: void): Promise<RpcClient>;
  readonly environment: Variables;
  /** The services to follow. Default: all. */
  readonly services?: readonly string[] | undefined;
  readonly logger: NodeLogger;
}

const gossip = 'gossip';

/**
 * Opens the registry at the URL `text`, for mirroring or comparison.
 *
 * @throws FolkmootError `ERR_OPTION` for an invalid URL, or the error of the failed connection.
 */
export async function openAdapter(text: string, tools: AdapterTools): Promise<RegistryAdapter> {
  const { logger, environment, connectAgent } = tools;
  // Always follow `mirrorService` too, because mirrors find each other through that service.
  const services = tools.services && [...tools.services, mirrorService];
  if (text === gossip) return gossipAdapter(connectAgent, services);
  const scheme = /^[a-z]+(?=:\/\/|\?|$)/.exec(text)?.[0] ?? '';
  const kind = Object.hasOwn(servers, scheme) ? servers[scheme] : undefined;
  if (kind === undefined) {
    const known = [gossip, ...Object.keys(servers).map((name) => `${name}://host:port`)];
    throw urlError(text, `is not the URL of a registry: give ${known.join(' or ')}.`);
  }
  const connect = await kind.prepare(new ServerUrl(text, kind, environment, logger));
  const options = { logger: withoutVerdicts(logger), ...(services !== undefined && { services }) };
  return serverAdapter((more) => connect({ ...options, ...more }), services, kind);
}

/** The checks of a copy only repeat those of its original, whose owner logs their status. */
function withoutVerdicts(logger: NodeLogger): NodeLogger {
  const at = (level: keyof NodeLogger) => (fields: object, text: string) => {
    if (!('check' in fields)) logger[level](fields, text);
  };
  return { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') };
}
