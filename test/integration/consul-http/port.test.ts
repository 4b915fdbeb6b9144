/** The port of Consul's HTTP: its certificates, and what it refuses quickly. */
// @module-tag long

import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { Agent as HttpAgent, request as httpRequest } from 'node:http';
import type { IncomingMessage } from 'node:http';
import { request as httpsRequest } from 'node:https';
import type { RequestOptions } from 'node:https';
import { join } from 'node:path';
import type { TLSSocket } from 'node:tls';

import { describe, expect, it } from 'vitest';
import { createNode } from 'folkmoot';
import { serveConsulHttp } from 'folkmoot/consul-http';
import { ConsulHttpServer } from '../../../src/ports/consul-http/consul-http-server.ts';
import { certificates } from '../../support/tls/certificates.ts';
import { startFolkmootAgent } from '../../support/agents/folkmoot-agent.ts';
import { freePort } from '../../support/machine/ports.ts';
import { temporaryFolder } from '../../support/machine/temporary-folder.ts';
import { waitFor } from '../../support/results/wait-for.ts';

const { ca, server: own, client: other } = certificates;

/** The status of a request, and whose certificate the server showed. */
function askSafely(port: number, options: RequestOptions = {}) {
  return new Promise<{ readonly status: number | undefined; readonly subject: string }>(
    (resolve, reject) => {
      const asked = httpsRequest(
        { host: '127.0.0.1', port, path: '/v1/agent/self', ca, agent: false, ...options },
        (response) => {
          const { subject } = (response.socket as TLSSocket).getPeerCertificate();
          response.resume();
          resolve({ status: response.statusCode, subject: String(subject.CN) });
        },
      );
      asked.once('error', reject);
      asked.end();
    },
  );
}

/** The second certificate is that of a client, which has no address. */
const anyName = { checkServerIdentity: () => undefined };

describe('a port with TLS', () => {
  it('reloads its certificates while running, and can require a client certificate', async () => {
    await using node = await createNode({ name: 'n1', bind: '127.0.0.1:0' });
    const server = await serveConsulHttp(node, { listen: '127.0.0.1:0', tls: own });
    const { port } = server.address;
    const before = await askSafely(port);
    expect(before.status).toBe(200);
    server.setTls(other);
    expect((await askSafely(port, anyName)).subject).not.toBe(before.subject);
    expect(() => server.setTls({ cert: own.cert, key: other.key })).toThrow(/another certificate/);
    expect(() => server.setTls({ ...own, ca })).toThrow(/Whether clients need a certificate/);
    const strict = await serveConsulHttp(node, { listen: '127.0.0.1:0', tls: { ...own, ca } });
    await expect(askSafely(strict.address.port)).rejects.toThrow(
      /certificate required|socket hang up|ECONNRESET/,
    );
    expect(await askSafely(strict.address.port, other)).toMatchObject({ status: 200 });
  });

  it('of an agent reads its files again at SIGHUP', async () => {
    using home = temporaryFolder();
    const write = async ({ cert, key }: typeof own) => {
      await writeFile(join(home.path, 'cert.pem'), cert);
      await writeFile(join(home.path, 'key.pem'), key);
    };
    await write(own);
    const port = await freePort('127.0.0.1');
    const config = {
      http_cert_file: join(home.path, 'cert.pem'),
      http_key_file: join(home.path, 'key.pem'),
    };
    await using agent = await startFolkmootAgent({
      flags: [`-http-addr=127.0.0.1:${port}`],
      config,
    });
    const { subject } = await askSafely(port);
    await write(other);
    agent.signal('SIGHUP');
    await waitFor(async () => (await askSafely(port, anyName)).subject !== subject);
  });
});

describe('a port without TLS', () => {
  it('refuses connections beyond its maximum, a long URL, and a long body before it is sent', async () => {
    const setting = { listen: { ip: '127.0.0.1', port: 0 }, tls: undefined, connectionsMax: 1 };
    await using server = new ConsulHttpServer(
      setting,
      (request, response) => {
        response.statusCode = request.headers.expect === undefined ? 200 : 413;
        response.end();
      },
      () => undefined,
    );
    await server.open();
    const { port } = server.address;
    const ask = (options: RequestOptions) =>
      new Promise<number | undefined>((resolve, reject) => {
        const asked = httpRequest({ host: '127.0.0.1', port, ...options }, (response) => {
          response.resume();
          response.once('end', () => resolve(response.statusCode));
        });
        asked.once('error', reject);
        // Without a body, so that an answer that waits for it never comes.
        if (options.headers === undefined) asked.end();
        else asked.flushHeaders();
      });
    const agent = new HttpAgent({ keepAlive: true });
    expect(await ask({ agent })).toBe(200);
    expect(await ask({ agent: false })).toBe(429);
    agent.destroy();
    await waitFor(async () => (await ask({ agent: false })) === 200);
    expect(await ask({ agent: false, path: `/${'x'.repeat(20_000)}` })).toBe(431);
    const headers = { Expect: '100-continue', 'Content-Length': '1000000' };
    expect(await ask({ agent: false, method: 'PUT', headers })).toBe(413);
  });
});

it('the HTTP port takes a token from the query under any host name, and does not log it', async () => {
  const port = await freePort('127.0.0.1');
  const config = { http_addr: `127.0.0.1:${port}`, http_write_token: 'made-up' };
  await using agent = await startFolkmootAgent({ config });
  const put = async (query: string, body: string): Promise<number | undefined> => {
    const path = `/v1/agent/service/register?${query}`;
    const headers = { Host: 'consul:8500' };
    const asked = httpRequest({ host: '127.0.0.1', port, method: 'PUT', path, headers });
    const [response] = (await once(asked.end(body), 'response')) as [IncomingMessage];
    return response.resume().statusCode;
  };
  expect(await put('token=other', '{"Name":"web"}')).toBe(403);
  expect(await put('token=made-up', '{')).toBe(400);
  expect(await put('token=made-up', '{"Name":"web"}')).toBe(200);
  expect(agent.text).not.toContain('made-up');
});

it('the HTTP port names the same leader in agent/self as in status/leader', async () => {
  await using node = await createNode({ name: 'n1', bind: '127.0.0.1:0' });
  const { port } = (await serveConsulHttp(node, { listen: '127.0.0.1:0' })).address;
  const get = async (path: string) => (await fetch(`http://127.0.0.1:${port}/v1/${path}`)).json();
  const consul = { leader_addr: await get('status/leader') };
  expect(await get('agent/self')).toMatchObject({ Stats: { consul } });
});
