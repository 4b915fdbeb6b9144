/** Calls a service through every `fetch` and every kind of dispatcher, and prints the responses as JSON. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import { gzipSync } from 'node:zlib';

import { createNode } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';
import { registryDispatcher, registryInterceptor } from 'folkmoot/undici';
import * as undici from 'undici';

const server = createServer(async (request, response) => {
  if (request.url === '/moved') return response.writeHead(307, { location: '/' }).end();
  const body = Buffer.concat(await request.toArray());
  response.writeHead(200, { 'content-encoding': 'gzip', 'set-cookie': ['a=1', 'b=2'] });
  return response.end(gzipSync(body));
});
await once(server.listen(0, '127.0.0.1'), 'listening');
const { port } = server.address();
const node = await createNode({ bind: '127.0.0.1:0', logger: false });
const registry = await createRegistry(node);
await registry.register('log', { port });

const dispatchers = {
  dispatcher: registryDispatcher(registry),
  composed: registryDispatcher(registry).compose(undici.interceptors.retry()),
  interceptor: new undici.Agent().compose(registryInterceptor(registry)),
  global: undefined,
};
undici.setGlobalDispatcher(registryDispatcher(registry));

const results = {};
for (const [kind, dispatcher] of Object.entries(dispatchers)) {
  for (const [name, fetch] of Object.entries({ node: globalThis.fetch, undici: undici.fetch })) {
    const post = (host) =>
      fetch(`http://${host}/moved`, { dispatcher, method: 'POST', body: 'record' }).then(
        async (response) => `${await response.text()} ${response.headers.getSetCookie().join()}`,
        (error) => String(error.cause?.code ?? error.cause),
      );
    const hosts = ['log.service.folkmoot', `127.0.0.1:${port}`, 'none.service.folkmoot'];
    results[`${name}, ${kind}`] = await Promise.all(hosts.map(post));
  }
}
console.log(JSON.stringify(results));
process.exit(0);
