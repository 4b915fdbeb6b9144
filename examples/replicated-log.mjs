// A log in memory that every server has whole. Servers may come and go, as long as one stays.
//   NAME=a BIND=127.0.0.1:7001 PORT=8001 node replicated-log.mjs
//   NAME=b BIND=127.0.0.1:7002 PORT=8002 SEEDS=127.0.0.1:7001 node replicated-log.mjs
//   curl -d hello 127.0.0.1:8001/records; curl '127.0.0.1:8002/records?from=0'
import { randomUUID } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import { createServer, request as send } from 'node:http';
import { json, text } from 'node:stream/consumers';
import { createNode, formatAddress, readinessOf, stopOnSignals } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';

const { NAME: name, BIND: bind, SEEDS, PORT = 8080, FOLKMOOT_KEY: encryptKey } = process.env;
const options = { name, bind, seeds: SEEDS?.split(';') ?? [], label: 'log', encryptKey };
// On etcd instead: await (await import('folkmoot/etcd')).connectEtcd({ url: 'http://etcd:2379' })
const registry = await createRegistry(await createNode(options));
stopOnSignals(registry);

const [log, ids, self] = [[], new Set(), randomUUID()];
const origins = { __proto__: null, [self]: [] }; // The records, by the process that took them.
const peers = new Map(); // By signal. Each has `counts`: how many records of each origin it has.
const changes = new EventEmitter().setMaxListeners(0);
let [isLeaving, started, ended] = [false, 0, 0]; // At most two syncs run at a time.
const counts = () => Object.fromEntries(Object.entries(origins).map(([o, r]) => [o, r.length]));
const merge = (message) => (message.records.forEach(append), message.counts);
const messageTo = (known, names = Object.keys(origins)) => ({
  counts: counts(),
  records: names.flatMap((origin) => origins[origin].slice(known[origin] ?? 0)).slice(0, 3_000),
});

function append({ origin, index, id, body }) {
  if (index !== (origins[origin] ??= []).length) return;
  origins[origin].push({ origin, index, id, body });
  if (!ids.has(id) && ids.add(id)) log.push({ id, body });
}

/** Waits until a peer has these records, or rejects if no peer turns up. A hand-over is confirmed anew. */
async function replicated(wanted) {
  const has = (peer) => Object.entries(wanted).every(([o, n]) => (peer.counts[o] ?? 0) >= n);
  const isSafe = (peer) => peer.isHandOver === isLeaving && has(peer);
  const patience = () => (peers.size ? {} : { signal: AbortSignal.timeout(isLeaving ? 0 : 5_000) });
  while (![...peers.values()].some(isSafe)) await once(changes, 'change', patience());
}

function follow({ node, address, port }, signal) {
  console.log(`following ${node}`);
  peers.set(signal, { url: `http://${formatAddress({ ip: address, port })}/sync`, counts: {} });
  signal.addEventListener('abort', () => peers.delete(signal) && changes.emit('change'));
}

/** Sends this server's own records to the next peer, and gets what this server lacks in return. */
async function sync(isHandOver = isLeaving) {
  const [signal, peer] = [...peers][started++ % peers.size];
  const body = JSON.stringify(messageTo(peer.counts, isHandOver ? undefined : [self]));
  const request = send(peer.url, { method: 'POST', signal }).end(body);
  const reply = await new Promise((ok, fail) => request.on('response', ok).on('error', fail));
  Object.assign(peer, { counts: merge(await json(reply)), isHandOver });
}

async function answer(request) {
  const { pathname, searchParams } = new URL(request.url, 'http://log');
  const [route, body] = [`${request.method} ${pathname}`, await text(request)];
  if (route === 'GET /ready') return [readinessOf(registry).statusCode];
  if (route === 'GET /records') return [200, log.slice(Number(searchParams.get('from')))];
  if (route === 'POST /sync' && !isLeaving) return [200, messageTo(merge(JSON.parse(body)))];
  if (route !== 'POST /records') return [404, `no ${route}`];
  const id = request.headers['idempotency-key'] ?? randomUUID(); // Sent twice, it is kept once.
  append({ id, body, origin: self, index: origins[self].length });
  const isAlone = await replicated({ [self]: origins[self].length }).catch(() => true);
  return isAlone ? [503, 'no peer has a copy'] : [201, { id }];
}

const server = createServer(async (request, response) => {
  const [status, body] = await answer(request).catch((error) => [400, error.message]);
  response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
});
const handOver = () => ((isLeaving = true), replicated(counts()).catch(() => {}));
const synced = (error) => (error && console.error(error.message), ended++, changes.emit('change'));
setInterval(() => peers.size && started - ended < 2 && sync().then(synced, synced), 500).unref();
registry.follow('log', follow, { healthy: true }); // A peer that drains is no place for a copy.
await registry.serve('log', server.listen(PORT), { handOver });
