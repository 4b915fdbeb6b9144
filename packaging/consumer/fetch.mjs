/** Calls a service through the dispatcher, with the runtime's own `fetch` and with that of the installed undici. */

import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { createNode } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';
import { registryDispatcher } from 'folkmoot/undici';
import { fetch as undiciFetch } from 'undici';

const node = await createNode({ name: 'caller', bind: '127.0.0.1:0', profile: 'local' });
const registry = await createRegistry(node);
const server = createServer((request, response) => request.pipe(response));
await registry.serve('echo', server.listen(0, '127.0.0.1'));
await registry.waitFor('echo');

const dispatcher = registryDispatcher(registry);
for (const call of [fetch, undiciFetch]) {
  const request = { method: 'POST', body: 'hello', dispatcher };
  assert.equal(await (await call('http://echo.service.folkmoot/', request)).text(), 'hello');
}
await dispatcher.close();
server.close();
await node.shutdown();
console.log('whole');
