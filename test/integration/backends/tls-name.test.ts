/** A backend that verifies its server by an IP address. The certificate has `localhost` and 127.0.0.1. */

import { createServer } from 'node:https';
import type { TLSSocket } from 'node:tls';
import { expect, it, onTestFinished } from 'vitest';

import { CredentialSource } from '../../../src/backends/settings/credentials.ts';
import { HttpServers } from '../../../src/backends/transport/http-servers.ts';
import { silentLogger } from '../../../src/node/logger.ts';
import { certificates } from '../../support/tls/certificates.ts';
import { listening } from '../../support/network/listening.ts';

const { signal } = new AbortController();

it.each([
  ['localhost', '127.0.0.1'],
  ['127.0.0.1', undefined],
])(
  'at %s with the server name %s, it sends no name and keeps its connection',
  async (host, name) => {
    const sentNames: unknown[] = [];
    const server = createServer(certificates.server, (_, response) => response.end('ok'));
    server.on('secureConnection', (socket: TLSSocket) => sentNames.push(socket.servername));
    await using place = await listening(server);
    let servername = name;
    const credentials = await CredentialSource.open(
      { tls: () => ({ ca: certificates.ca, servername }) },
      { log: silentLogger, connectTimeoutMs: 10_000 },
    );
    const urls = [new URL(`https://${host}:${place.port}`)];
    const servers = new HttpServers({ urls, credentials, nonBlockingConnectionsMax: 1 });
    onTestFinished(() => servers.close());
    const get = () => servers.send({ method: 'GET', path: '/' }, signal, () => true);

    const answers = await Promise.all([get(), get(), get()]);
    expect(answers.map(({ text }) => text)).toEqual(['ok', 'ok', 'ok']);
    expect(sentNames).toEqual([false]);

    // Neither the kept connection nor its TLS session may vouch for another address.
    servername = '127.0.0.3';
    await credentials.hasReplaced(credentials.latest);
    await expect(get()).rejects.toThrow("IP: 127.0.0.3 is not in the cert's list");
  },
);
