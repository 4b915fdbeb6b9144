/** A producer: finds the log by its name, and writes one record after the other, whoever dies meanwhile. */

import { randomBytes } from 'node:crypto';
import { text as readText } from 'node:stream/consumers';

import { formatAddress } from 'folkmoot';
import type { Registry, ServiceInstance } from 'folkmoot/registry';

import { Bell } from './bell.ts';
import { post } from './post.ts';
import { parseObject } from './record.ts';

/** Longer than a server waits for its copies. */
const requestTimeoutMs = 3_000;
const retryMsMin = 20;
const retryMsMax = 500;

/** A record that is safe. */
export interface Acknowledged {
  readonly sequence: number;
  readonly origin: string;
  readonly offset: number;
  /** The server that said so. */
  readonly server: string;
  /** How often it was sent. */
  readonly attempts: number;
}

export class Producer {
  /** Another one at each start: its sequence begins at 0. */
  readonly id: string;
  readonly #registry: Pick<Registry, 'waitFor'>;
  readonly #paused = new Bell();
  #sequence = 0;

  constructor(registry: Pick<Registry, 'waitFor'>, name: string) {
    this.#registry = registry;
    this.id = `${name}.${randomBytes(6).toString('hex')}`;
  }

  /**
   * Writes a record. Resolves when it is safe; until then it is sent again, to another server each
   * time. The next one is begun only then: that keeps the order. Rejects if it is refused, and with the
   * reason of `signal`.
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
      // The same record goes to another one: the servers know it again by its producer and sequence.
      failed = server?.node ?? '';
      await this.#paused.next(retryMs);
      retryMs = Math.min(2 * retryMs, retryMsMax);
    }
  }

  /** `undefined`: it may be there or not, and has to be sent again. */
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
