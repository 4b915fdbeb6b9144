/** A producer finds the log by its service name, and writes records in order, even while servers crash. */

import { randomBytes } from 'node:crypto';
import { text as readText } from 'node:stream/consumers';

import { formatAddress } from 'folkmoot';
import type { Registry, ServiceInstance } from 'folkmoot/registry';

import { Bell } from './bell.ts';
import { post } from './post.ts';
import { parseObject } from './record.ts';

/** Must be longer than the time that a server waits for copies. */
const requestTimeoutMs = 3_000;
const retryMsMin = 20;
const retryMsMax = 500;

/** A record that enough servers have stored. */
export interface Acknowledged {
  readonly sequence: number;
  readonly origin: string;
  readonly offset: number;
  /** The server that acknowledged the record. */
  readonly server: string;
  /** How many times the record was sent. */
  readonly attempts: number;
}

export class Producer {
  /** A new id at each start, because the sequence starts at 0 again. */
  readonly id: string;
  readonly #registry: Pick<Registry, 'waitFor'>;
  readonly #paused = new Bell();
  #sequence = 0;

  constructor(registry: Pick<Registry, 'waitFor'>, name: string) {
    this.#registry = registry;
    this.id = `${name}.${randomBytes(6).toString('hex')}`;
  }

  /**
   * Writes a record, and retries on other servers until one acknowledges it. Await each write before the next to keep
   * the order. Rejects if a server refuses the record, or if `signal` aborts.
   */
  async write(body: string, signal: AbortSignal): Promise<Acknowledged> {
    const sequence = this.#sequence;
    this.#sequence += 1;
    const text = JSON.stringify({ producer: this.id, sequence, body });
    let retryMs = retryMsMin;
    let failed = '';
    for (let attempts = 1; ; attempts += 1) {
      signal.throwIfAborted();
      const servers = await this.#registry.waitFor('log', { strategy: 'random', signal });
      const server = servers.find(({ node }) => node !== failed) ?? servers[0];
      const place = server && (await this.#send(server, text));
      if (place) return { sequence, ...place, server: server.node, attempts };
      // Retry on another server. Servers recognise a duplicate by its producer and sequence number.
      failed = server?.node ?? '';
      await this.#paused.next(retryMs);
      retryMs = Math.min(2 * retryMs, retryMsMax);
    }
  }

  /** Resolves to `undefined` if the outcome is unknown. The record must then be sent again. */
  async #send(
    { address, port }: ServiceInstance,
    body: string,
  ): Promise<Pick<Acknowledged, 'origin' | 'offset'> | undefined> {
    const url = `http://${formatAddress({ ip: address, port })}/records`;
    const answer = await post(url, body, { timeoutMs: requestTimeoutMs })
      .then(async (response) => ({
        status: response.statusCode ?? 0,
        text: await readText(response),
      }))
      .catch(() => undefined);
    if (answer === undefined || answer.status >= 500) return undefined;
    const { origin, offset } = parseObject(answer.text) ?? {};
    if (answer.status !== 201 || typeof origin !== 'string' || typeof offset !== 'number') {
      throw new Error(`the log refuses the record: ${answer.status} ${answer.text}`);
    }
    return { origin, offset };
  }
}
