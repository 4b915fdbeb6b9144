/** A served server whose requests each hold the event loop for 50 ms. A request for `/sick` or `/hang` harms it. */

import { createServer } from 'node:http';

import { createNode } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';

const { options, serving, isSecondary, isGrpc } = JSON.parse(process.argv[2]);
const cell = new Int32Array(new SharedArrayBuffer(4));
const bytes = (value) => value;
let isWell = true;
let oversleptMs = 0;

const node = await createNode(options);
const registry = await createRegistry(node);
const server = createServer(({ url }, response) => {
  if (url === '/sick') isWell = false;
  if (url === '/hang') Atomics.wait(cell, 0, 0);
  hold();
  response.end();
});
// Like a query of a database, this takes several turns of the event loop.
const health = async () => {
  await new Promise((resolve) => setTimeout(resolve, 1));
  await new Promise((resolve) => setTimeout(resolve, 1));
  return isWell;
};
if (isSecondary === false) console.log('is the primary');
else if (isGrpc) await registry.serve('web', await grpcServer(), { ...serving, health });
else await registry.serve('web', server.listen(0, '127.0.0.1'), serving && { ...serving, health });
setInterval(() => undefined, 1_000);

/** A loaded machine wakes the process late. Later requests make up for that, so that the server's capacity stays the same. */
function hold() {
  const endsAt = performance.now() + 50 - oversleptMs;
  Atomics.wait(cell, 0, 0, Math.max(0, 50 - oversleptMs));
  oversleptMs = performance.now() - endsAt;
}

async function grpcServer() {
  const { Server, ServerCredentials } = await import('@grpc/grpc-js');
  const grpc = new Server();
  const work = ({ request }, answer) => {
    hold();
    answer(null, request);
  };
  grpc.register('/shop.Prices/Get', work, bytes, bytes, 'unary');
  await new Promise((resolve) => {
    grpc.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), resolve);
  });
  return grpc;
}
