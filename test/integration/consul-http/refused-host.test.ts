/** The log explains a request that the HTTP port refuses for its `Host` header. */

import { once } from 'node:events';
import { get } from 'node:http';
import type { IncomingMessage } from 'node:http';
import { createNode } from 'folkmoot';
import { serveConsulHttp } from 'folkmoot/consul-http';
import { expect, it } from 'vitest';

import { keptWarnings } from '../../support/results/kept-log.ts';

it('the HTTP port logs each of the first 16 refused host names once, with the remedy', async () => {
  const { warnings, logger } = keptWarnings();
  await using node = await createNode({ bind: '127.0.0.1:0', logger });
  const { address } = await serveConsulHttp(node, { listen: '127.0.0.1:0', hosts: ['known'] });
  const ask = async (host: string, path = '/v1/catalog/services'): Promise<unknown> => {
    const request = get({ host: address.ip, port: address.port, path, headers: { host } });
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    return response.resume().statusCode;
  };
  const logged = (): unknown[] =>
    warnings
      .filter(({ text }) => String(text).includes('add it to http_hosts'))
      .map(({ host }) => host);

  expect([await ask('known'), await ask('probe', '/ready')]).toEqual([200, 200]);
  expect([await ask('consul:8500'), await ask('Consul')]).toEqual([403, 403]);
  await ask(`a\u009B${'x'.repeat(300)}`);
  expect(logged()).toEqual(['consul', `a?${'x'.repeat(251)}`]);
  for (let at = 0; at < 20; at += 1) await ask(`name-${at}`);
  expect(logged()).toHaveLength(16);
});
