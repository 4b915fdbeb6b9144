/** Lets a test make HTTP requests inside a network of namespaces, to which its own process has no route. */

import type { Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { fileURLToPath } from 'node:url';

import { Agent } from 'undici';

import { OrderedChild } from '../processes/ordered-child.ts';
import type { NamespaceHost } from './namespaces.ts';

export class Dialler implements AsyncDisposable {
  readonly #child: OrderedChild;
  readonly #agents: Agent[] = [];

  constructor({ prefix }: NamespaceHost) {
    const args = [fileURLToPath(new URL('dialler-process.mjs', import.meta.url))];
    this.#child = new OrderedChild({ args, prefix });
  }

  /** A dispatcher for undici. With `ca`, it speaks TLS. */
  dispatcher(ca?: string): Agent {
    const agent = new Agent({
      bodyTimeout: 0,
      connect: ({ hostname: ip, port }, connected) => {
        this.#child.order<Socket>('dial', ip, Number(port)).then(
          (socket) =>
            connected(null, ca === undefined ? socket : connectTls({ socket, host: ip, ca })),
          (error: Error) => connected(error, null),
        );
      },
    });
    this.#agents.push(agent);
    return agent;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const agent of this.#agents) await agent.destroy();
    await this.#child.kill();
  }
}
