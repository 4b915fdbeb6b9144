/** Opens one of the two registries of a mirror or comparison, given its URL. */

import { FolkmootError } from '../../model/error.ts';
import type { NodeLogger } from '../../node/logger.ts';
import { mirrorService } from '../../registry/comparison.ts';
import type { RpcClient } from '../../ports/rpc/client/rpc-client.ts';
import { gossipSide } from './gossip-side.ts';
import { serverSide } from './server-side.ts';
import type { ConnectServer } from './server-side.ts';
import type { Side } from './side.ts';
import { servers } from './servers.ts';
import type { Variables, ServerLocation, ServerKind } from './servers.ts';

export interface SideTools {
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
export async function openSide(text: string, tools: SideTools): Promise<Side> {
  const { logger, environment, connectAgent } = tools;
  // Always follow `mirrorService` too, because mirrors find each other through that service.
  const services = tools.services && [...tools.services, mirrorService];
  if (text === gossip) return gossipSide(connectAgent, services);
  const { scheme = '', rest = '' } = /^(?<scheme>[a-z]+):\/\/(?<rest>.*)$/.exec(text)?.groups ?? {};
  const kind = Object.hasOwn(servers, scheme) ? servers[scheme] : undefined;
  if (kind === undefined) {
    const known = [gossip, ...Object.keys(servers).map((name) => `${name}://host:port`)];
    throw urlError(text, `is not the URL of a registry: give ${known.join(' or ')}.`);
  }
  const location = locationOf(text, rest, kind);
  const options = { logger, ...(services !== undefined && { services }) };
  const connect: ConnectServer = (more) =>
    kind.connect(location, { ...options, ...more }, environment);
  return serverSide(connect, services);
}

/** Parses `host:port,host:port?name=value`. */
function locationOf(
  text: string,
  rest: string,
  { port, settings: known }: ServerKind,
): ServerLocation {
  const match = /^(?<hosts>[^/?#]*)\/?(?:\?(?<query>[^#]*))?$/.exec(rest);
  const { hosts = '', query = '' } = match?.groups ?? {};
  const settings = new URLSearchParams(query);
  const names = ['tls', ...known];
  const unknown = [...settings.keys()].find((name) => !names.includes(name));
  if (unknown !== undefined) {
    throw urlError(
      text,
      `has the unknown setting '${unknown}'. The settings are ${names.join(', ')}.`,
    );
  }
  const given = hosts === '' ? ['127.0.0.1'] : hosts.split(',');
  const withPorts = given.map((host) => (/:\d+$/.test(host) ? host : `${host}:${port}`));
  if (match !== null && withPorts.every((host) => URL.canParse(`http://${host}`))) {
    return {
      hosts: withPorts,
      isTls: settings.get('tls') === 'true',
      settings: new Map(settings),
    };
  }
  throw urlError(
    text,
    'is not valid: give scheme://host:port, or several hosts separated by commas.',
  );
}

function urlError(text: string, reason: string): FolkmootError {
  return new FolkmootError('ERR_OPTION', `'${text}' ${reason}`, { value: text });
}
