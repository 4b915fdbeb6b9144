/**
 * Calls a service and another host through undici's `request` and each `fetch`, with every kind of dispatcher, and
 * prints the answers as JSON. The argument names the undici that makes the process's first global dispatcher: `node`
 * or `package`.
 */

import { once } from 'node:events';

if (process.argv[2] === 'node') await fetch('data:,');
const undici = await import('undici');
// This comes after undici, because importing it loads the undici of Node.js too.
const { createServer } = await import('node:http');
const { createNode } = await import('folkmoot');
const { createRegistry } = await import('folkmoot/registry');
const { registryDispatcher, registryInterceptor } = await import('folkmoot/undici');

const server = createServer((request, response) => request.pipe(response));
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

const callers = {
  request: async (...args) => (await undici.request(...args)).body.text(),
  "undici's fetch": async (...args) => (await undici.fetch(...args)).text(),
  "Node's fetch": async (...args) => (await fetch(...args)).text(),
};
const results = {};
for (const [kind, dispatcher] of Object.entries(dispatchers)) {
  for (const [caller, call] of Object.entries(callers)) {
    for (const host of ['log.service.folkmoot', `127.0.0.1:${port}`]) {
      const answer = call(`http://${host}/`, { dispatcher, method: 'POST', body: 'record' });
      results[`${caller}, ${kind}, ${host}`] = await answer.catch((error) =>
        String(error.cause ?? error),
      );
    }
  }
}
console.log(JSON.stringify(results));
process.exit(0);
