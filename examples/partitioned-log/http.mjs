// The routes of a server: for clients, for operators, and for the other servers.
import { randomUUID } from 'node:crypto';
import { buffer, json } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { giveUpPartitions, partitionStatusOf, planRestart, readinessOf } from 'folkmoot/registry';
import { batchesOf, hasKey } from './record.mjs';
import { read, write } from './replication.mjs';

const bodyBytesMax = 1024 * 1024;

class Refusal extends Error {
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

export function handlerOf({ registry, partitions, store }) {
  /** The sender's view of the holders can be out of date. It then tries again. */
  function heldFile(query) {
    const partition = Number(query.get('partition'));
    if (!partitions.holds(partition)) throw new Refusal(421, `partition ${partition} is not here`);
    return store.fileOf(partition);
  }

  // A route returns a status and a value, or a stream of records.
  const routes = {
    'GET /records': async (query) => [200, await read(partitions, keyOf(query))],
    'POST /records': async (query, request) => {
      const key = keyOf(query);
      // A record that is sent twice with the same id is read once.
      const id = request.headers['idempotency-key'] ?? randomUUID();
      await write(partitions, { key, id, body: await bodyOf(request) });
      return [201, { id }];
    },

    'GET /ready': () => {
      const { statusCode, status } = readinessOf(registry);
      return [statusCode, status];
    },
    'GET /partitions': () => [200, partitionStatusOf(registry, 'log') ?? null],
    'POST /plan-restart': async () => {
      await planRestart(partitions);
      return [200, 'the next stop keeps the files'];
    },
    'POST /give-up': () => [200, giveUpPartitions(partitions)],

    'POST /copy/append': async (query, request) => {
      const bytes = await buffer(request);
      // No `await` lies between the check and the append, so the last `sync` of a partition sees every write.
      await heldFile(query).append(bytes);
      return [200, 'stored'];
    },
    'POST /copy/names': async (query) => [200, [...(await heldFile(query).names())]],
    'POST /copy/read': (query) => linesWithKey(heldFile(query), keyOf(query)),
    'POST /copy/missing': async (query, request) => {
      const names = await json(request);
      return heldFile(query).linesExcept(names);
    },
  };

  return async (request, response) => {
    try {
      const { pathname, searchParams } = new URL(request.url, 'http://log');
      const route = routes[`${request.method} ${pathname}`];
      if (route === undefined) throw new Refusal(404, 'use /records?key=...');
      const answer = await route(searchParams, request);
      if (Array.isArray(answer)) send(response, ...answer);
      else await pipeline(batchesOf(answer), response);
    } catch (error) {
      // A stream that fails has destroyed its response, so the caller cannot take a part for the whole.
      if (!response.destroyed) send(response, error.status ?? 503, error.message);
    }
  };
}

function send(response, status, value) {
  response.writeHead(status, { 'content-type': 'application/json' });
  response.end(`${JSON.stringify(value)}\n`);
}

function keyOf(query) {
  const key = query.get('key');
  if (!key) throw new Refusal(404, 'use /records?key=...');
  return key;
}

async function bodyOf(request) {
  const chunks = [];
  let bytes = 0;
  for await (const chunk of request.iterator({ destroyOnReturn: false })) {
    bytes += chunk.length;
    if (bytes > bodyBytesMax) throw new Refusal(413, `a record has at most ${bodyBytesMax} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString();
}

async function* linesWithKey(file, key) {
  for await (const line of file.lines()) {
    if (hasKey(line, key)) yield line;
  }
}
