/** A node with a registry for the tests of `serve`, and a way to ask its servers. */

import { once } from 'node:events';
import * as http from 'node:http';
import type * as net from 'node:net';
import { text } from 'node:stream/consumers';

import { createRegistry } from 'folkmoot/registry';

import { embed } from '../../support/nodes/embedded.ts';

export const ip = '127.0.0.1';

export async function member(name = 'one') {
  const warnings: string[] = [];
  const keep = ({ err }: { err?: Error }, said: string) => {
    // Others warn of failed checks, and of this machine's buffers.
    if (err !== undefined) warnings.push(`${said}: ${err.message}`);
  };
  const logger = { debug: () => undefined, info: () => undefined, warn: keep, error: keep };
  const node = await embed(name, { runtime: 'inline', logger });
  const registry = await createRegistry(node);
  return { node, registry, warnings, [Symbol.asyncDispose]: () => node.stop() };
}

export function portOf(server: net.Server): number {
  return (server.address() as net.AddressInfo).port;
}

export async function ask(server: net.Server, path: string, options: http.RequestOptions = {}) {
  const port = options.port ?? portOf(server);
  const request = http.get({ host: ip, port, path, agent: false, ...options });
  const [response] = (await once(request, 'response')) as [http.IncomingMessage];
  const { connection } = response.headers;
  return { code: response.statusCode, body: await text(response), connection };
}
