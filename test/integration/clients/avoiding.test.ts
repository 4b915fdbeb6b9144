/** The HTTP clients of a real registry avoid a failing instance by default, and tell the operator. */

import { once } from 'node:events';
import { createServer, get } from 'node:http';
import type { IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';

import { RegistryAgent } from 'folkmoot/http';
import { metricsText } from 'folkmoot/metrics';
import { createRegistry } from 'folkmoot/registry';
import type { Registry } from 'folkmoot/registry';
import { registryDispatcher } from 'folkmoot/undici';
import { expect, it } from 'vitest';

import { embed } from '../../support/nodes/embedded.ts';

const origin = 'http://web.service.folkmoot';

const clients = {
  undici: (registry: Registry) => {
    const dispatcher = registryDispatcher(registry);
    const call = async () => {
      const { statusCode, body } = await dispatcher.request({ origin, path: '/', method: 'GET' });
      await body.dump();
      return statusCode;
    };
    return { call, [Symbol.asyncDispose]: () => dispatcher.destroy() };
  },
  'node:http': (registry: Registry) => {
    const agent = new RegistryAgent(registry);
    const call = async () => {
      const [response] = (await once(get(origin, { agent }), 'response')) as [IncomingMessage];
      await once(response.resume(), 'end');
      return response.statusCode;
    };
    return { call, [Symbol.asyncDispose]: async () => agent.destroy() };
  },
};

it.each(Object.entries(clients))(
  '%s avoids an instance that answers 429, and says so once',
  async (_, clientOf) => {
    const lines: object[] = [];
    const warn = (fields: { reason?: string }) =>
      void (fields.reason === 'failing' && lines.push(fields));
    const logger = { debug: () => undefined, info: () => undefined, warn, error: warn };
    await using node = await embed('caller', { runtime: 'inline', logger });
    const registry = await createRegistry(node);
    const servers = [429, 200, 200].map((status) =>
      createServer((_request, response) => response.writeHead(status).end()),
    );
    for (const [at, server] of servers.entries()) {
      await once(server.listen(0, '127.0.0.1').unref(), 'listening');
      await registry.register('web', {
        id: `web-${at}`,
        port: (server.address() as AddressInfo).port,
      });
    }
    await using client = clientOf(registry);
    let failures = 0;
    for (let call = 0; call < 75; call += 1) if ((await client.call()) !== 200) failures += 1;
    expect(failures).toBe(4);
    expect(lines).toMatchObject([{ service: 'web', member: 'caller', id: 'web-0' }]);
    const series =
      'folkmoot_client_avoided_total{service="web",member="caller",id="web-0",reason="failing"}';
    expect((await metricsText(node)).text).toContain(series);
    await registry.registrations.get('web-0')?.deregister();
    expect((await metricsText(node)).text).not.toContain(series);
    for (const server of servers) server.close();
  },
);
