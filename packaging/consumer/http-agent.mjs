/** Offers a service, and calls it with `node:http`. Arguments: the gossip port, and those of the seeds. */

import { createServer, get } from 'node:http';
import { createNode, stopOnSignals } from 'folkmoot';
import { RegistryAgent } from 'folkmoot/http';
import { createRegistry } from 'folkmoot/registry';

const [port = '7001', ...others] = process.argv.slice(2);
const seeds = others.map((other) => `127.0.0.1:${other}`);
const node = await createNode({ name: `web-${port}`, bind: `127.0.0.1:${port}`, seeds });
const registry = await createRegistry(node);
stopOnSignals(node);

const server = createServer((_, response) => response.end(`hello from ${node.name}\n`));
await registry.serve('hello', server.listen(0, '127.0.0.1'));

const agent = new RegistryAgent(registry);
const print = (response) => response.pipe(process.stdout);
await registry.waitFor('hello');
setInterval(() => {
  const request = get('http://hello.service.folkmoot/', { agent }, print);
  request.on('error', (error) => console.log('no answer:', error.code));
}, 1_000);
