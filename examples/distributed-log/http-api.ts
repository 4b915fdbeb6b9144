/**
 * The HTTP routes of a log server.
 *
 *     POST /records                  appends {"producer", "sequence", "body"} and returns its location
 *     GET  /records                  returns each distinct record as one line of JSON
 *     GET  /records?origin=&from=    returns one page of an origin's log, starting at an offset
 *     GET  /offsets                  returns the number of records of each origin
 *     POST /replicate                returns the records that a peer is missing
 */

import { isUtf8 } from 'node:buffer';
import { createServer } from 'node:http';
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';

import { awaitLacking, parseReplicateRequest } from './answers.ts';
import type { Copies } from './copies.ts';
import { lineOf, parseNewRecord, parseObject } from './record.ts';
import type { Store } from './store.ts';

const requestBytesMax = 1024 * 1024;
const appendsWaitingMax = 1_000;

export interface HttpApiOptions {
  readonly store: Store;
  readonly copies: Copies;
  /** How many servers, including this one, must have a record before it is acknowledged. */
  readonly acks: number;
  /** How long to wait for the copies. After that, the producer is told to send the record again. */
  readonly ackTimeoutMs: number;
}

export class HttpApi {
  readonly server: Server;
  readonly #options: HttpApiOptions;
  /** The number of appends that are waiting for copies. */
  #appends = 0;

  constructor(options: HttpApiOptions) {
    this.#options = options;
    this.server = createServer((request, response) => {
      this.#answer(request, response).catch((error: unknown) => {
        // For example, the client disconnected, the body is too long, or the disk is full.
        if (!response.headersSent) say(response, 500, { error: String(error) });
        response.destroy();
      });
    });
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const url = new URL(request.url ?? '/', 'http://log');
    switch (`${request.method} ${url.pathname}`) {
      case 'POST /records':
        return this.#append(await bodyOf(request), response);
      case 'GET /records':
        return this.#read(url.searchParams, response);
      case 'GET /offsets':
        return this.#offsets(response);
      case 'POST /replicate':
        return this.#replicate(String(await bodyOf(request)), response);
      default:
        return say(response, 404, { error: `no ${request.method} ${url.pathname} here` });
    }
  }

  async #append(bytes: Buffer, response: ServerResponse): Promise<void> {
    const { store, copies, acks, ackTimeoutMs } = this.#options;
    if (!isUtf8(bytes)) return say(response, 415, { error: 'a record is text in UTF-8' });
    const record = parseNewRecord(parseObject(String(bytes)) ?? {});
    if (record === undefined) return say(response, 400, { error: 'not a record' });
    if (this.#appends >= appendsWaitingMax) return say(response, 503, { error: 'too busy' });
    const place = store.append(record);
    if (place === undefined) {
      return say(response, 409, { error: 'a later record of this producer is here already' });
    }
    this.#appends += 1;
    const isSafe = await copies.reach(place, acks - 1, ackTimeoutMs);
    this.#appends -= 1;
    // The record is stored but not acknowledged. If the producer sends it again, it is recognised as a duplicate.
    if (!isSafe) return say(response, 503, { error: `not yet on ${acks} servers: send it again` });
    return say(response, 201, place);
  }

  async #read(query: URLSearchParams, response: ServerResponse): Promise<void> {
    const { store } = this.#options;
    const origin = query.get('origin');
    if (origin !== null) return send(response, store.read(origin, Number(query.get('from')) || 0));
    response.writeHead(200, { 'content-type': 'application/x-ndjson' });
    await pipeline(Readable.from(textOf(store)), response);
  }

  #offsets(response: ServerResponse): void {
    const { origin, offsets, records, doubles } = this.#options.store;
    say(response, 200, { origin, offsets: Object.fromEntries(offsets), records, doubles });
  }

  async #replicate(text: string, response: ServerResponse): Promise<void> {
    const lack = parseReplicateRequest(text);
    if (lack === undefined) return say(response, 400, { error: 'not a request for replicas' });
    // A request for later records confirms that the peer has all earlier records.
    this.#options.copies.report(lack.reader, lack.have);
    send(response, await awaitLacking(this.#options.store, lack));
  }
}

function* textOf(store: Store): Generator<string> {
  for (const page of store.all()) {
    if (page.length > 0) yield page.map(lineOf).join('');
  }
}

async function bodyOf(request: IncomingMessage): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of request as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > requestBytesMax) throw new Error(`a request has at most ${requestBytesMax} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

function say(response: ServerResponse, status: number, body: object): void {
  response.writeHead(status, { 'content-type': 'application/json' });
  response.end(`${JSON.stringify(body)}\n`);
}

function send(response: ServerResponse, lines: Buffer): void {
  const headers = { 'content-type': 'application/x-ndjson', 'content-length': lines.length };
  response.writeHead(200, headers);
  response.end(lines);
}
