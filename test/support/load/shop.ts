/** A service under load: its servers, and programs that call it by its name. */

import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

import type { Registry } from 'folkmoot/registry';
import { registryDispatcher } from 'folkmoot/undici';
import { fetch } from 'undici';
import type { Dispatcher } from 'undici';

/** A server that is found by its name, and can end without losing a request. */
export async function startShop(registry: Registry): Promise<{ end(): Promise<void> }> {
  const server = createServer((_request, response) => response.end('sold'));
  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', resolve);
  });
  const { port } = server.address() as AddressInfo;
  const registration = await registry.register('shop', { address: '127.0.0.1', port });
  return {
    end: async () => {
      await registration.drain();
      await registration.deregister();
      await new Promise((resolve) => {
        server.close(resolve);
        server.closeIdleConnections();
      });
    },
  };
}

/** Sends a hundred requests a second, and keeps the errors. */
export class Customer {
  served = 0;
  readonly #errors: unknown[] = [];
  readonly #dispatcher: Dispatcher;
  readonly #timer: NodeJS.Timeout;
  readonly #asking = new Set<Promise<void>>();

  constructor(registry: Registry) {
    this.#dispatcher = registryDispatcher(registry);
    this.#timer = setInterval(() => {
      const asking = this.#ask().finally(() => this.#asking.delete(asking));
      this.#asking.add(asking);
    }, 10);
  }

  async #ask(): Promise<void> {
    try {
      const response = await fetch('http://shop.service.folkmoot/', {
        dispatcher: this.#dispatcher,
      });
      const text = await response.text();
      if (text !== 'sold') throw new Error(`was told ${text}`);
      this.served += 1;
    } catch (error) {
      this.#errors.push(error);
    }
  }

  async end(): Promise<readonly unknown[]> {
    clearInterval(this.#timer);
    await Promise.all(this.#asking);
    await this.#dispatcher.close();
    return this.#errors;
  }
}
