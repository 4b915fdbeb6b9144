// A log in memory that every server has whole. Servers may come and go, as long as one stays.
//   npm install folkmoot
//   NAME=a BIND=127.0.0.1:7001 PORT=8001 node replicated-log.mjs
//   NAME=b BIND=127.0.0.1:7002 PORT=8002 SEEDS=127.0.0.1:7001 node replicated-log.mjs
//   curl -d hello 127.0.0.1:8001/records; curl '127.0.0.1:8002/records?from=0'
import { randomUUID } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import { createServer, request as send } from 'node:http';
import { json, text } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import { createNode, formatAddress, readinessOf, stopOnSignals } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';

const { NAME: name, BIND: bind, SEEDS, PORT = 8080, FOLKMOOT_KEY: encryptKey } = process.env;
const options = { name, bind, seeds: SEEDS?.split(';') ?? [], label: 'log', encryptKey };
// On etcd instead: await (await import('folkmoot/etcd')).connectEtcd({ url: 'http://etcd:2379' })
const registry = await createRegistry(await createNode(options));
stopOnSignals(registry);

const [log, ids] = [[], new Set()];
const copies = new Set(); // For each peer, how much of this log it has.
const changes = new EventEmitter().setMaxListeners(0);
let isLeaving = false;

function append(records) {
  for (const { id, body } of records) if (!ids.has(id) && ids.add(id)) log.push({ id, body });
  changes.emit('change');
}

/** Waits until a peer has all that is here now; before this server goes, until every peer has. */
async function replicated(length = log.length) {
  const isSafe = (copy) => copy.length >= length;
  const isDone = (all) => all.every(isSafe) || (!isLeaving && all.some(isSafe));
  while (!isDone([...copies])) await once(changes, 'change');
}

async function replicate({ node, address, port }, signal) {
  const url = `http://${formatAddress({ ip: address, port })}/copies`;
  const copy = { length: 0 };
  console.log(`following ${node}`);
  copies.add(copy);
  signal.addEventListener('abort', () => copies.delete(copy) && changes.emit('change'));
  for (;;) {
    while (copy.length === log.length) await once(changes, 'change', { signal });
    const batch = log.slice(copy.length);
    const { statusCode } = await new Promise((resolve, reject) => {
      const request = send(url, { method: 'POST', signal }, (reply) => resolve(reply.resume()));
      request.on('error', reject).end(JSON.stringify(batch));
    });
    if (statusCode !== 204) throw new Error(`${node} answers ${statusCode}`);
    copy.length += batch.length;
    changes.emit('change');
    await pause(100 * copies.size, undefined, { signal }); // At most 10 batches a second in all.
  }
}

async function answer(request) {
  const { pathname, searchParams } = new URL(request.url, 'http://log');
  const route = `${request.method} ${pathname}`;
  if (route === 'GET /ready') return [readinessOf(registry).statusCode];
  if (route === 'GET /records') return [200, log.slice(Number(searchParams.get('from')))];
  if (route === 'POST /copies') return (append(await json(request)), [204]);
  if (route !== 'POST /records') return [404, `no ${route}`];
  const id = request.headers['idempotency-key'] ?? randomUUID(); // Sent twice, it is kept once.
  append([{ id, body: await text(request) }]);
  await replicated();
  return [201, { id }];
}

const server = createServer(async (request, response) => {
  const [status, body] = await answer(request).catch((error) => [400, error.message]);
  response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
});

const handOver = () => ((isLeaving = true), replicated());
registry.follow('log', replicate, { healthy: true }); // A peer that drains is no place for a copy.
await registry.serve('log', server.listen(PORT), { handOver });
