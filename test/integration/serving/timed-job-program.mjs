/** A served server in a zone of its own. A request for `/job` blocks its main thread until a file exists. */

import { existsSync } from 'node:fs';
import { createServer } from 'node:http';

import { createNode } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';

const { options, doneFile } = JSON.parse(process.argv[2]);
const cell = new Int32Array(new SharedArrayBuffer(4));
const server = createServer(({ url }, response) => {
  if (url === '/job') while (!existsSync(doneFile)) Atomics.wait(cell, 0, 0, 20);
  response.end('ok');
});
const registry = await createRegistry(await createNode(options), { zone: options.name });
const eventLoopCheck = { intervalMs: 100, eventLoop: { warningMs: 500, criticalMs: 500 } };
await registry.serve('web', server.listen(0, '127.0.0.1'), { eventLoopCheck });
