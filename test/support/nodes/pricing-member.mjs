/** A server or a caller of `pricing`. A server's health check passes until it is told otherwise, whatever it answers. */

import { once } from 'node:events';
import { createServer, get } from 'node:http';

import { createNode } from 'folkmoot';
import { RegistryAgent } from 'folkmoot/http';
import { createRegistry } from 'folkmoot/registry';
import { takeOrders } from '../processes/take-orders.mjs';

const [name, seed, registryOptions = '{}'] = process.argv.slice(2);
const node = await createNode({ name, bind: '127.0.0.1:0', seeds: [seed], logger: false });
const registry = await createRegistry(node, JSON.parse(registryOptions));
await registry.ready();
let status = 200;
let registration;
let requests = 0;

takeOrders({
  async serve() {
    const server = createServer((_, response) => {
      requests += 1;
      response.writeHead(status).end();
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const checks = [{ name: 'ready', ttlMs: 3_600_000, initialStatus: 'passing' }];
    registration = await registry.register('pricing', { port: server.address().port, checks });
  },
  answerWith: (next) => void (status = next),
  requests: () => requests,
  report: (result) => registration.report('ready', result),
  async call() {
    await registry.waitFor('pricing', { min: 2 });
    const agent = new RegistryAgent(registry, { keepAlive: true });
    const call = () =>
      get('http://pricing.service.folkmoot/', { agent }, (response) => response.resume());
    setInterval(() => call().on('error', () => undefined), 20);
  },
});
