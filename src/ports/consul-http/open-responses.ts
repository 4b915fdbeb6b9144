/** Tracks the responses that are not complete yet, and limits the memory that they hold. */

import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

import { consulHttpLimits } from './consul-http-limits.ts';

/** The estimated memory use of one queued pipelined request, in bytes. */
const pipelinedBytes = 8_192;

interface BufferedBody {
  readonly bytes: number;
  readonly responses: Set<ServerResponse>;
}

export class OpenResponses {
  readonly #bytesMax: number;
  /** For each connection, the pipelined responses that are queued behind an earlier response. */
  readonly #pipelined = new WeakMap<Socket, Set<ServerResponse>>();
  /** The bodies that count towards the memory limit, oldest first. A shared body is counted once. */
  readonly #bodies = new Map<object, BufferedBody>();
  #bytes = 0;

  constructor(bytesMax: number = consulHttpLimits.heldBytesMax) {
    this.#bytesMax = bytesMax;
  }

  /** Tracks a new response. Returns `false` if its connection is closed. The caller must then drop the request. */
  admit(response: ServerResponse): boolean {
    if (response.socket !== null) return true;
    const { socket } = response.req;
    const responses = this.#pipelined.get(socket) ?? this.#follow(socket);
    if (responses.size >= consulHttpLimits.pipelinedMax) socket.destroy();
    if (socket.destroyed) return false;
    responses.add(response);
    response.once('close', () => responses.delete(response));
    this.hold(response, pipelinedBytes);
    return true;
  }

  /**
   * Counts `bytes` towards the memory limit until the response closes. If the total would exceed the limit, this method
   * closes the connections that hold the oldest bodies.
   */
  hold(response: ServerResponse, bytes: number, sharedBody: object = {}): void {
    if (bytes === 0 || response.closed || response.req.socket.destroyed) return;
    let body = this.#bodies.get(sharedBody);
    if (body === undefined) {
      this.#evictFor(bytes);
      body = { bytes, responses: new Set() };
      this.#bodies.set(sharedBody, body);
      this.#bytes += bytes;
    }
    const { responses } = body;
    responses.add(response);
    response.once('close', () => {
      if (responses.delete(response) && responses.size === 0) this.#release(sharedBody);
    });
  }

  #evictFor(bytes: number): void {
    if (this.#bytes + bytes <= this.#bytesMax) return;
    for (const [key, { responses }] of this.#bodies) {
      for (const { req } of responses) req.socket.destroy();
      responses.clear();
      this.#release(key);
      if (this.#bytes + bytes <= this.#bytesMax) return;
    }
  }

  #release(key: object): void {
    this.#bytes -= this.#bodies.get(key)?.bytes ?? 0;
    this.#bodies.delete(key);
  }

  /** Forwards the socket's `close` event to the queued responses, because Node.js does not notify them. */
  #follow(socket: Socket): Set<ServerResponse> {
    const responses = new Set<ServerResponse>();
    this.#pipelined.set(socket, responses);
    socket.once('close', () => {
      for (const response of responses) response.emit('close');
    });
    return responses;
  }
}
