/** Traefik routes by the tags of a service that is registered at another agent. */
// @module-tag long

import { once } from 'node:events';
import { createServer, request } from 'node:http';
import type { IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';

import { expect, it } from 'vitest';
import { Child } from '../support/processes/child.ts';
import { startHttpAgent } from '../support/agents/http-agent.ts';
import { serverProgram } from '../support/machine/peer-records.ts';
import { freePort } from '../support/machine/ports.ts';
import { waitFor } from '../support/results/wait-for.ts';

const traefik = serverProgram('traefik');

const tags = [
  'traefik.enable=true',
  'traefik.http.routers.Files_API.rule=Host(`files.example.test`) && (PathPrefix(`/api`) || PathPrefix(`/v2`))',
  'traefik.http.routers.Files_API.entrypoints=web',
  'traefik.http.routers.Files_API.priority=10',
  'traefik.http.routers.Files_API.middlewares=files-strip,files-headers,files-allowed',
  'traefik.http.routers.Files_API.service=files',
  'traefik.http.middlewares.files-strip.stripprefix.prefixes=/api,/v2',
  'traefik.http.middlewares.files-headers.headers.customrequestheaders.X-Script-Name=/api',
  'traefik.http.middlewares.files-headers.headers.customresponseheaders.X-Robots-Tag=noindex, nofollow',
  'traefik.http.middlewares.files-allowed.ipallowlist.sourcerange=127.0.0.0/8, ::1/128',
  'traefik.http.services.files.loadbalancer.passhostheader=true',
  'traefik.http.services.files.loadbalancer.sticky.cookie.name=files_session',
];

async function get(port: number, path: string) {
  const headers = { Host: 'files.example.test' };
  const asked = request({ host: '127.0.0.1', port, path, headers }).end();
  const [response] = (await once(asked, 'response')) as [IncomingMessage];
  return { status: response.statusCode, headers: response.headers, body: await text(response) };
}

it.skipIf(!('binary' in traefik))(
  'Traefik routes by a dozen tags, and loses no request while either agent restarts',
  async () => {
    const backend = createServer(({ url, headers }, response) => {
      response.end(`${headers.host} ${String(headers['x-script-name'])} ${url}`);
    });
    await using _backend = { [Symbol.asyncDispose]: async () => void backend.close() };
    await once(backend.listen(0, '127.0.0.1'), 'listening');
    await using owner = await startHttpAgent({ name: 'owner' });
    await using reader = await startHttpAgent({ name: 'reader', seed: owner });
    const { port: Port } = backend.address() as AddressInfo;
    const Check = { HTTP: `http://127.0.0.1:${Port}/`, Interval: '10s' };
    const register = async (Tags: readonly string[]): Promise<void> => {
      const url = `http://127.0.0.1:${owner.httpPort}/v1/agent/service/register`;
      const body = JSON.stringify({ Name: 'Files_API', Port, Tags, Check });
      expect((await fetch(url, { method: 'PUT', body })).status).toBe(200);
    };
    await register(tags);

    const port = await freePort('127.0.0.1');
    const provider = '--providers.consulcatalog';
    await using proxy = new Child({
      command: 'binary' in traefik ? traefik.binary : '',
      args: [
        `--entrypoints.web.address=127.0.0.1:${port}`,
        '--global.checknewversion=false',
        '--global.sendanonymoususage=false',
        `${provider}.endpoint.address=127.0.0.1:${reader.httpPort}`,
        `${provider}.exposedbydefault=false`,
        // It reacts at once, so that it would see the shortest gap.
        `${provider}.refreshinterval=50ms`,
        '--providers.providersthrottleduration=1ms',
      ],
    });
    const routes = (prefix: string) =>
      waitFor(async () => (await get(port, `${prefix}/a`)).body === 'files.example.test /api /a', {
        describe: `Traefik routes ${prefix}`,
        deadlineMs: 60_000,
      });
    await routes('/v2');
    expect((await get(port, '/api/a')).headers).toMatchObject({
      'x-robots-tag': 'noindex, nofollow',
      'set-cookie': [expect.stringMatching(/^files_session=/)],
    });
    expect((await get(port, '/other')).status).toBe(404);

    const statuses: unknown[] = [];
    let isOver = false;
    const traffic = waitFor(
      async () => {
        statuses.push(await get(port, '/api/a').then(({ status }) => status, String));
        return isOver;
      },
      { everyMs: 5, deadlineMs: 180_000 },
    );
    const restarts = [
      [owner, 'SIGKILL'],
      [reader, 'SIGTERM'],
      [owner, 'SIGTERM'],
      [reader, 'SIGKILL'],
    ] as const;
    for (const [index, [agent, signal]] of restarts.entries()) {
      await agent.restart(signal);
      // A new route shows that Traefik has read the catalogue since.
      const prefix = `/after-${index}`;
      await register(tags.map((tag) => tag.replace('/v2', prefix)));
      await routes(prefix);
    }
    isOver = true;
    await traffic;
    expect(new Set(statuses), proxy.text()).toEqual(new Set([200]));
  },
);
