/** An agent's RPC port of which a test decides every byte. */

import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo, Server, Socket } from 'node:net';

/** Bytes that a fake agent remembers of a client. */
const heardBytesMax = 1024 * 1024;

export class FakeAgent implements AsyncDisposable {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  /** What all clients said, in order. */
  heard: Uint8Array = new Uint8Array(0);
  connections = 0;

  private constructor(behave: (socket: Socket, agent: FakeAgent) => void) {
    this.#server = createServer((socket) => {
      this.connections += 1;
      this.#sockets.add(socket);
      socket.on('error', () => undefined);
      socket.on('close', () => this.#sockets.delete(socket));
      socket.on('data', (chunk: Buffer) => {
        if (this.heard.length < heardBytesMax) this.heard = Buffer.concat([this.heard, chunk]);
      });
      behave(socket, this);
    });
  }

  /** Listens; `behave` is what it does with each client. */
  static async start(
    behave: (socket: Socket, agent: FakeAgent) => void,
    port = 0,
  ): Promise<FakeAgent> {
    const agent = new FakeAgent(behave);
    agent.#server.listen(port, '127.0.0.1');
    await once(agent.#server, 'listening');
    return agent;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  get address(): string {
    return `127.0.0.1:${this.port}`;
  }

  /** Hangs up on all clients. */
  hangUp(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.hangUp();
    this.#server.close();
    await once(this.#server, 'close');
  }
}
