/** Lets a test make HTTP requests inside a network of namespaces, to which its own process has no route. */

import type { Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { fileURLToPath } from 'node:url';

import { Agent } from 'undici';

import { Child } from './child.ts';
import type { NamespaceHost } from './namespaces.ts';

interface Dialled {
  readonly id: number;
  readonly failure?: string;
}

export class Dialler implements AsyncDisposable {
  readonly #child: Child;
  readonly #waiting = new Map<number, (result: Socket | Error) => void>();
  readonly #agents: Agent[] = [];
  #lastId = 0;

  constructor({ prefix }: NamespaceHost) {
    const args = [fileURLToPath(new URL('dialler-process.mjs', import.meta.url))];
    this.#child = new Child({ command: process.execPath, args, prefix, ipc: true });
    this.#child.process.on('message', ({ id, failure }: Dialled, socket?: Socket) => {
      this.#waiting.get(id)?.(socket ?? new Error(failure));
      this.#waiting.delete(id);
    });
  }

  /** A dispatcher for undici. With `ca`, it speaks TLS. */
  dispatcher(ca?: string): Agent {
    const agent = new Agent({
      bodyTimeout: 0,
      connect: ({ hostname: ip, port }, done) => {
        const id = (this.#lastId += 1);
        this.#waiting.set(id, (socket) => {
          if (socket instanceof Error) done(socket, null);
          else done(null, ca === undefined ? socket : connectTls({ socket, host: ip, ca }));
        });
        this.#child.process.send({ id, ip, port: Number(port) });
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
