/** A web server that stops at signals. With `workers`, it forks one at each message, and these share a node and a port. */

import cluster from 'node:cluster';
import { createServer } from 'node:http';
import { createSecureServer } from 'node:http2';

import { createNode, stopOnSignals } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';

const { options, port = 0, workers = false, cleanUp, isTwice, tls } = JSON.parse(process.argv[2]);

if (cluster.isPrimary && workers) {
  process.on('message', () => cluster.fork());
  cluster.on('exit', ({ process: { pid } }, code) => console.log(`${pid} ended with ${code}`));
} else {
  const node = await createNode(options);
  const registry = await createRegistry(node);
  const cleanUps = {
    says: () => console.log(`cleans up, ${node.state}`),
    throws: () => Promise.reject(new Error('the database does not close')),
    hangs: () => new Promise(() => console.log('hangs')),
  };
  stopOnSignals(node, { cleanUp: cleanUps[cleanUp] });
  if (isTwice) stopOnSignals(await createNode({ ...options, name: 'quick' }));
  setInterval(() => undefined, 1_000);
  const answer = (request, response) => {
    request.resume().on('end', () => setTimeout(() => response.end(`${process.pid}`), 20));
  };
  const server = tls
    ? createSecureServer({ ...tls, allowHTTP1: true }, answer)
    : createServer(answer);
  const meta = { pid: `${process.pid}` };
  const served = await registry.serve('web', server.listen(port, '127.0.0.1'), { meta });
  await Promise.all([served.registered, registry.ready()]);
  console.log(`${process.pid} is ready with ${node.members.size} members`);
}
