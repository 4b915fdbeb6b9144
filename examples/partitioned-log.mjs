// A log in memory, divided by key into 64 partitions. Two servers hold each partition. Start at least two:
//   NAME=a BIND=127.0.0.1:7001 PORT=8001 node partitioned-log.mjs
//   NAME=b BIND=127.0.0.1:7002 PORT=8002 SEEDS=127.0.0.1:7001 node partitioned-log.mjs
//   curl -d hello '127.0.0.1:8001/records?key=k'; curl '127.0.0.1:8002/records?key=k'
import { randomUUID } from 'node:crypto';
import { realpathSync } from 'node:fs';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { createNode, formatAddress, stopOnSignals } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';

/** Reads a partition, or one `key` of it, from another server. With `records`, stores them there instead. */
async function call({ address, port }, partition, { key, records, signal }) {
  const query = new URLSearchParams({ partition, ...(key && { key }) });
  const url = `http://${formatAddress({ ip: address, port })}/copy?${query}`;
  const timeout = AbortSignal.timeout(key ? 3_000 : 10_000);
  const request = records && { method: 'POST', body: JSON.stringify(records) };
  const response = await fetch(url, { ...request, signal: AbortSignal.any([signal, timeout]) });
  const body = await response.json();
  timeout.throwIfAborted(); // Also keeps the timeout from being garbage-collected before it fires.
  if (!response.ok) throw new Error(`${url}: ${body}`);
  return body;
}

const callAll = async (servers, partition, options) =>
  (await Promise.all(servers.map((server) => call(server, partition, options)))).flat();
const names = (servers) => servers.map(({ node }) => node).join();

export async function startLog(registry, port) {
  const logs = new Map(); // For each partition, its records by key and id.
  const read = (partition) => [...(logs.get(partition)?.values() ?? [])];
  function store(partition, records) {
    const log = logs.get(partition) ?? logs.set(partition, new Map()).get(partition);
    for (const record of records) log.set(JSON.stringify([record.key, record.id]), record);
    return [];
  }

  const partitions = registry.partitions('log', { count: 64, copies: 2 });
  await partitions.own({
    acquire: async (p, { from, signal }) => store(p, await callAll(from, p, { signal })),
    sync: (p, { to, signal }) => callAll(to, p, { records: read(p), signal }),
    release: (p) => logs.delete(p),
  });

  /** Calls all holders of a key. Tries again, for up to 30 s, if one fails or the holders change meanwhile. */
  async function callHolders(key, holdersMin, records) {
    const options = { key, records, signal: AbortSignal.timeout(30_000) };
    for (; ; await pause(100, undefined, options)) {
      const holders = partitions.holdersOf(key);
      if (holders.length < holdersMin) continue;
      const found = await callAll(holders, partitions.partitionOf(key), options).catch(() => {});
      if (found && names(holders) === names(partitions.holdersOf(key))) return found;
    }
  }

  async function answer(request) {
    const { pathname, searchParams } = new URL(request.url, 'http://log');
    const [key, body] = [searchParams.get('key'), await text(request)];
    if (pathname === '/copy') {
      const partition = Number(searchParams.get('partition'));
      if (!partitions.holds(partition)) return [421, 'this server does not hold the partition'];
      if (request.method === 'POST') return [200, store(partition, JSON.parse(body))];
      return [200, read(partition).filter((record) => !key || record.key === key)];
    }
    if (pathname !== '/records' || !key) return [404, 'use /records?key=...'];
    if (request.method === 'POST') {
      const id = request.headers['idempotency-key'] ?? randomUUID(); // Sent twice, it is kept once.
      await callHolders(key, partitions.copies, [{ key, id, body }]);
      return [201, { id }];
    }
    // A new holder may lack the latest records until `sync` has run, so a read merges all copies.
    const records = await callHolders(key, 1);
    return [200, [...new Map(records.map((record) => [record.id, record])).values()]];
  }

  const server = createServer(async (request, response) => {
    const [status, body] = await answer(request).catch((error) => [503, error.message]);
    response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
  });
  await registry.serve('log', server.listen(port));
  return { logs, partitions };
}

// A test imports `startLog`, and gives it a registry of its own.
if (process.argv[1] && realpathSync(process.argv[1]) === fileURLToPath(import.meta.url)) {
  const { NAME: name, BIND: bind, SEEDS, PORT = 8080, FOLKMOOT_KEY: encryptKey } = process.env;
  const options = { name, bind, seeds: SEEDS?.split(';') ?? [], label: 'log', encryptKey };
  // On etcd instead: await (await import('folkmoot/etcd')).connectEtcd({ name, url: 'http://etcd:2379' })
  const registry = await createRegistry(await createNode(options));
  stopOnSignals(registry);
  await startLog(registry, PORT);
}
